// Offers the guest's nickname to the shop's Buy page too.
addEventListener("submit", (event) => {
  const nickname = event.target.elements.nickname?.value.trim();
  try {
    if (nickname) localStorage.setItem("dashboard-nickname", nickname);
  } catch {
    // Without storage, the Buy page asks again.
  }
});
