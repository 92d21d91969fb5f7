//! Keeps secrets out of the values and commands that a test file copies.
//!
//! A committed file loses what has a secret's name or shape. A *private* file, which is an override or one that git
//! does not track, is treated like a `.env`: a command of it keeps only the words that say what to run.

use regex::Captures;
use service_test::{find_secrets, is_named_secret};

use super::env::{self, NO_SECRET};
use super::files::pattern;

/// Whether a value is a placeholder or the name of a variable, and so has no secret of its own.
fn is_reference(value: &str) -> bool {
    value.contains("{{")
        || env::is_hidden(value)
        || pattern!(r#"^"?\$(\{\w+\}|[A-Z_]\w*)"?$"#).is_match(value)
}

fn has_secret_name(name: &str, value: &str) -> bool {
    !env::is_boolean(value)
        && !is_reference(value)
        && !env::is_routing_key(name)
        && is_named_secret(name, value)
}

/// The value of a committed file's variable, as a test file may have it.
pub(super) fn committed_value(name: &str, value: &str) -> String {
    if has_secret_name(name, value) { NO_SECRET.into() } else { without_shapes(value) }
}

/// A line for the shell without the values of secret options and variables, and without what has a secret's shape.
pub(super) fn committed_command(line: &str) -> String {
    let setting = pattern!(r#"(--[\w.-]+ +|[\w.-]+=)('[^']*'|"[^"]*"|[^\s'";&-][^\s'";&]*)"#);
    let line = setting.replace_all(line, |parts: &Captures<'_>| {
        let is_secret = has_secret_name(parts[1].trim_end_matches([' ', '=']), &parts[2]);
        format!("{}{}", &parts[1], if is_secret { NO_SECRET } else { &parts[2] })
    });
    without_shapes(&line)
}

/// Replaces what has a secret's shape, such as the password in a URL.
pub(super) fn without_shapes(text: &str) -> String {
    let mut spans = find_secrets(text);
    spans.retain(|span| !is_reference(&text[span.clone()]));
    spans.sort_by_key(|span| span.start);
    let mut result = String::new();
    let mut end = 0;
    for span in spans {
        if span.start >= end {
            result.extend([&text[end..span.start], NO_SECRET]);
        }
        end = end.max(span.end);
    }
    result + &text[end..]
}

/// The words of a private file's command, as the plan may know them.
pub(super) fn private_command(words: &[String]) -> Vec<String> {
    let mut previous = "";
    let mut public = Vec::new();
    for word in words {
        let is_script = pattern!(r"^-[a-z]*c$").is_match(previous) && word.contains(char::is_whitespace);
        public.push(if is_script { private_script(word) } else { private_word(previous, word) });
        previous = word;
    }
    public
}

fn private_script(script: &str) -> String {
    let mut previous = String::new();
    let words = pattern!(r#"(?:[^\s;'"]|'[^']*'|"[^"]*")+"#);
    let public = words.replace_all(script, |word: &Captures<'_>| {
        let public = private_word(&previous, &word[0]);
        word[0].clone_into(&mut previous);
        public
    });
    public.into_owned()
}

fn private_word(previous: &str, word: &str) -> String {
    if let Some(parts) = pattern!(r"(?s)^([\w.-]+)=(.*)$").captures(word) {
        return format!("{}={}", &parts[1], private_option(&parts[1], &parts[2]));
    }
    let is_option = word.starts_with('-') && (word.len() == 2 || is_plain(word));
    let is_operator = pattern!(r"^(&&?|\|\|?|\d?>>?(&\d)?|<|\\)$").is_match(word);
    if is_option || is_operator {
        return word.to_owned();
    }
    if pattern!(r"^--[\w.-]+$").is_match(previous) {
        return private_option(previous, word);
    }
    private_name("ARGUMENT", word)
}

/// The value of an option. A number, a file or a module stays, but a single word may be a password.
fn private_option(name: &str, value: &str) -> String {
    let name = name.trim_start_matches('-').replace(['-', '.'], "_").to_uppercase();
    let is_number = pattern!(r"^\d{1,5}$").is_match(value);
    if is_number || value.contains(['.', '/', ':']) || is_reference(value) {
        private_name(&name, value)
    } else {
        env::without_secret(&name, value)
    }
}

/// Keeps a value of a private file that names a program, a file or a task, as `npm`, `app.main:app` or `orders` does.
pub(super) fn private_name(name: &str, value: &str) -> String {
    let stays = is_reference(value) || value == NO_SECRET || is_plain(value) && !has_secret_name(name, value);
    if stays { value.to_owned() } else { env::without_secret(name, value) }
}

/// Whether a word consists of short words in lower case and of small numbers, as `python3` and `0.0.0.0:8000` do.
fn is_plain(word: &str) -> bool {
    let is_plain_part = |part: &str| pattern!(r"^([a-z]{0,15}\d?|\d{1,5})$").is_match(part);
    word.split(['.', '/', ':', '-', '_', ',']).all(is_plain_part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_private_command_keeps_what_says_what_to_run() {
        for line in [
            "npm run start:dev",
            "celery -A site worker --concurrency=2",
            "sh -c 'python3 manage.py migrate --noinput && uvicorn --reload app.main:app --host 0.0.0.0 --port $PORT'",
        ] {
            let words = shlex::split(line).unwrap();
            assert_eq!(private_command(&words), words);
        }
    }

    #[test]
    fn a_private_command_loses_its_values() {
        for arguments in [
            "--api-key=madeup",
            "--pin 4711",
            "--licence madeup",
            "--phrase 'madeup words'",
            "-k madeUP0123 -pmadeup4711",
            "https://ann:madeup@chat.example/hooks/madeUP",
            "sh -c \"SHOP=madeup node a.js --phrase 'madeup madeup'; b --to=madeup\"",
        ] {
            let public = private_command(&shlex::split(&format!("run {arguments}")).unwrap()).join(" ");
            assert!(!public.contains("made") && !public.contains("4711"), "{public}");
        }
    }

    #[test]
    fn a_committed_command_loses_only_its_secrets() {
        let line =
            "a --verbose --password P --api-key=P --token=$TOKEN --routing-key=orders amqp://ann:P@mq -v";
        assert_eq!(committed_command(&line.replace('P', "madeup")), line.replace('P', NO_SECRET));
    }
}
