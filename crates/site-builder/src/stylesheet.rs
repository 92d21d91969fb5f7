//! Joins the stylesheet's parts into one file.
//!
//! `style/main.css` is a list of `@import "part.css";` lines. A browser would fetch the parts one after the
//! other, so we put each part's text in place of its line, in order. `@import "part.css" layer(name);` puts
//! it into that cascade layer. Indentation, empty lines and comments on lines of their own are left out: compressed, they
//! were a third of it. Everything else is plain CSS and is left as it was written.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};

/// The deepest nesting of imports; deeper nesting is taken for a cycle.
const IMPORT_DEPTH_MAX: usize = 8;

/// Reads the stylesheet at `path` and everything it imports.
///
/// Fails when a part is missing or has unmatched braces, or when an import has a form that is not one of the two above.
pub(crate) fn bundle(path: &Path) -> Result<String> {
    let mut out = String::new();
    append(&mut out, path, 0)?;
    let light = light_fallback(&out);
    Ok(out + &light)
}

/// A fallback with the light colours, for browsers without `light-dark()` such as Safari before 17.5.
fn light_fallback(sheet: &str) -> String {
    let light = |line: &str| {
        let (name, colours) = line.strip_prefix("--")?.split_once(": light-dark(")?;
        Some(format!("--{name}: {};\n", colours.split_once(", ")?.0))
    };
    let colours: String = sheet.lines().filter_map(light).collect();
    if colours.is_empty() {
        return colours;
    }
    format!(
        "@supports not (color: light-dark(red, red)) {{\n:root {{\ncolor-scheme: light;\n{colours}}}\n}}\n"
    )
}

fn append(out: &mut String, path: &Path, depth: usize) -> Result<()> {
    ensure!(depth <= IMPORT_DEPTH_MAX, "{}: imports are nested too deep; is there a cycle?", path.display());
    let text = fs::read_to_string(path).with_context(|| format!("reading stylesheet {}", path.display()))?;
    let mut is_in_comment = false;
    let mut open_blocks: usize = 0;
    for (index, line) in text.lines().map(str::trim).enumerate() {
        if is_in_comment || line.starts_with("/*") {
            let rest = line.split_once("*/").map(|(_, rest)| rest);
            ensure!(
                rest.is_none_or(str::is_empty),
                "{}, line {}: something follows a comment; give it a line of its own",
                path.display(),
                index + 1
            );
            is_in_comment = rest.is_none();
        } else if line.starts_with("@import") {
            append_import(out, path, line, depth)
                .with_context(|| format!("{}, line {}", path.display(), index + 1))?;
        } else if !line.is_empty() {
            // After a stray brace, a browser drops the whole next part without a word.
            open_blocks = (open_blocks + line.matches('{').count())
                .checked_sub(line.matches('}').count())
                .with_context(|| {
                    format!("{}, line {}: this brace closes no block", path.display(), index + 1)
                })?;
            out.push_str(line);
            out.push('\n');
        }
    }
    ensure!(open_blocks == 0, "{}: a block is not closed", path.display());
    Ok(())
}

fn append_import(out: &mut String, importer: &Path, line: &str, depth: usize) -> Result<()> {
    let import = Import::parse(line)?;
    let part = importer.with_file_name(import.path);
    match import.layer {
        None => append(out, &part, depth + 1),
        Some(layer) => {
            out.push_str(&format!("@layer {layer} {{\n"));
            append(out, &part, depth + 1)?;
            out.push_str("}\n");
            Ok(())
        }
    }
}

/// One parsed `@import` line.
#[derive(Debug, PartialEq)]
struct Import<'a> {
    path: &'a str,
    layer: Option<&'a str>,
}

impl<'a> Import<'a> {
    fn parse(line: &'a str) -> Result<Self> {
        let parsed = line
            .strip_prefix("@import")
            .and_then(|rest| rest.trim().strip_suffix(';'))
            .and_then(|rest| rest.strip_prefix('"'))
            .and_then(|rest| rest.split_once('"'));
        match parsed {
            Some((path, "")) => Ok(Import { path, layer: None }),
            Some((path, rest)) => {
                match rest.trim().strip_prefix("layer(").and_then(|l| l.strip_suffix(')')) {
                    Some(layer) => Ok(Import { path, layer: Some(layer) }),
                    None => bail!("`{rest}` after the path of an import is not understood"),
                }
            }
            None => bail!("write imports as `@import \"part.css\";`, this is `{line}`"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes these files into a temporary folder, and bundles its `main.css`.
    fn bundled(files: &[(&str, &str)]) -> Result<String> {
        let folder = tempfile::tempdir().unwrap();
        for (file, text) in files {
            fs::write(folder.path().join(file), text).unwrap();
        }
        bundle(&folder.path().join("main.css"))
    }

    #[test]
    fn imports_are_replaced_by_their_parts() {
        let main =
            "@layer base, parts;\n@import \"one.css\";\n@import \"two.css\" layer(parts);\np { margin: 0 }\n";
        let result = bundled(&[("main.css", main), ("one.css", "a {}"), ("two.css", "b {}\n")]);
        let expected = "@layer base, parts;\na {}\n@layer parts {\nb {}\n}\np { margin: 0 }\n";
        assert_eq!(result.unwrap(), expected);
    }

    #[test]
    fn comments_and_indentation_are_removed() {
        let main = "/* Why,\n   at length. */\na {\n    /* Why. */\n    margin: 0;\n}\n\n";
        assert_eq!(bundled(&[("main.css", main)]).unwrap(), "a {\nmargin: 0;\n}\n");
        assert!(bundled(&[("main.css", "/* Why. */ a {}\n")]).is_err());
    }

    #[test]
    fn fallback_has_the_light_colours() {
        let fallback =
            light_fallback(":root {\n--veil: light-dark(rgb(255 255 255 / 72%), #000);\n--round: 4px;\n}\n");
        assert!(
            fallback.contains("--veil: rgb(255 255 255 / 72%);") && !fallback.contains("--round"),
            "{fallback}"
        );
    }

    #[test]
    fn missing_part_is_reported_with_its_line() {
        let result = bundled(&[("main.css", "a {}\n@import \"gone.css\";\n")]);
        let error = format!("{:#}", result.unwrap_err());
        assert!(error.contains("main.css, line 2"), "{error}");
        assert!(error.contains("gone.css"), "{error}");
    }

    #[test]
    fn unmatched_braces_are_refused() {
        for (text, cause) in [("a {}\n}\nb {\n", "line 2: this brace"), ("a {\n", "not closed")] {
            let error = bundled(&[("main.css", text)]).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
        }
    }

    #[test]
    fn import_cycle_is_refused() {
        let result = bundled(&[("main.css", "@import \"main.css\";\n")]);
        assert!(format!("{:#}", result.unwrap_err()).contains("a cycle?"));
    }

    #[test]
    fn other_forms_of_import_are_refused() {
        for line in ["@import url(a.css);", "@import \"a.css\"", "@import \"a.css\" screen;"] {
            assert!(Import::parse(line).is_err(), "{line}");
        }
    }
}
