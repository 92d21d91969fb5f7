//! Renders the empty notice that `client::postgres_wait` fills while PostgreSQL starts.

use leptos::prelude::*;

use crate::testids::POSTGRES_STARTING;

/// In the context of a page whose server has yet to start its PostgreSQL.
#[derive(Debug, Clone, Copy)]
pub struct PendingPostgres;

/// The notice belongs after the frame, where hydration ignores it.
pub(crate) fn empty_notice() -> Option<impl IntoView> {
    use_context::<PendingPostgres>()?;
    Some(
        view! { <p class="postgres-notice" id=POSTGRES_STARTING role="status" data-testid=POSTGRES_STARTING></p> },
    )
}
