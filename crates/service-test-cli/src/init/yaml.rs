//! Reads YAML into a tree that knows its lines. Aliases and merge keys are resolved, and scalars stay text.

use std::collections::BTreeMap;
use std::rc::Rc;

use granit_parser::{Event, Parser, ScalarStyle, Tag};

const DEPTH_MAX: usize = 64;
/// With each alias counted as what it stands for.
const VALUES_MAX: usize = 200_000;
/// Of the texts that the aliases stand for.
const BYTES_MAX: usize = 16 * 1024 * 1024;

#[derive(Clone, Default)]
pub(super) struct Node {
    pub line: usize,
    pub value: Value,
    pub merge: Merge,
    /// The size of the texts that it contains.
    bytes: usize,
    /// How many values it contains.
    size: usize,
    depth: usize,
}

#[derive(Clone, Default)]
pub(super) enum Value {
    #[default]
    Null,
    Text(Rc<str>),
    List(Rc<[Node]>),
    Map(Rc<[(String, Node)]>),
}

/// A value's effect on that of an earlier compose file.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Merge {
    #[default]
    Extend,
    /// The tag `!override`.
    Replace,
    /// The tag `!reset`. The value itself does not count.
    Remove,
}

impl Merge {
    fn of(event: &Event<'_>) -> Self {
        match event.tag().map(Tag::suffix) {
            Some("override") => Self::Replace,
            Some("reset") => Self::Remove,
            _ => Self::Extend,
        }
    }
}

pub(super) struct Error {
    pub line: usize,
    /// With its remedy.
    pub message: String,
}

impl Node {
    pub(super) fn text(&self) -> Option<&str> {
        if let Value::Text(text) = &self.value { Some(text) } else { None }
    }

    pub(super) fn entries(&self) -> &[(String, Self)] {
        if let Value::Map(entries) = &self.value { entries } else { &[] }
    }

    /// A single value counts as a list of one.
    pub(super) fn items(&self) -> &[Self] {
        match &self.value {
            Value::Null => &[],
            Value::List(items) => items,
            Value::Text(_) | Value::Map(_) => std::slice::from_ref(self),
        }
    }

    pub(super) fn get(&self, key: &str) -> Option<&Self> {
        let (_, node) = self.entries().iter().find(|(own, _)| own == key)?;
        (!matches!(node.value, Value::Null) && node.merge != Merge::Remove).then_some(node)
    }

    /// The items of a key, which may be missing.
    pub(super) fn list(&self, key: &str) -> &[Self] {
        self.get(key).map_or(&[], Self::items)
    }

    /// The keys whose earlier values it replaces or removes.
    pub(crate) fn discarded_keys(&self) -> impl Iterator<Item = &str> {
        self.entries().iter().filter(|(_, node)| node.merge != Merge::Extend).map(|(key, _)| key.as_str())
    }

    pub(crate) fn is_map(&self) -> bool {
        matches!(self.value, Value::Map(_))
    }
}

/// A list or a map whose end has not come yet.
struct Open {
    line: usize,
    anchor: usize,
    merge: Merge,
    children: Vec<Node>,
}

pub(super) fn documents(text: &str) -> Result<Vec<Node>, Error> {
    let mut documents = Vec::new();
    let mut anchors = BTreeMap::<usize, Node>::new();
    let mut open = Vec::<Open>::new();
    let (mut values, mut aliased_bytes) = (0, 0);
    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|error| Error {
            line: error.marker().line(),
            message: format!("this is not YAML ({}); check its indentation and quotes", error.info()),
        })?;
        let line = span.start.line();
        let merge = Merge::of(&event);
        let scalar = |value| Node { line, value, merge, bytes: 0, size: 1, depth: 0 };
        let (node, anchor) =
            match &event {
                Event::Scalar {
                    value: text, style: ScalarStyle::Plain { .. }, anchor_id: anchor, ..
                } if matches!(&**text, "" | "~" | "null") => (scalar(Value::Null), *anchor),
                Event::Scalar { value: text, style: ScalarStyle::Plain { .. }, .. }
                    if text.contains(":\u{a0}") =>
                {
                    let message = "a no-break space follows a colon; replace it with a plain space".into();
                    return Err(Error { line, message });
                }
                Event::Scalar { value: text, anchor_id: anchor, .. } => {
                    (Node { bytes: text.len(), ..scalar(Value::Text((**text).into())) }, *anchor)
                }
                Event::Alias { anchor_id: anchor, .. } => {
                    let message = "this alias stands inside its own anchor; remove it".into();
                    let node = anchors.get(anchor).cloned().ok_or(Error { line, message })?;
                    values += node.size;
                    aliased_bytes += node.bytes;
                    if aliased_bytes > BYTES_MAX {
                        let message = format!(
                            "its aliases stand for more than {} MiB; use a smaller file",
                            BYTES_MAX >> 20
                        );
                        return Err(Error { line, message });
                    }
                    (node, 0)
                }
                Event::SequenceStart { anchor_id: anchor, .. }
                | Event::MappingStart { anchor_id: anchor, .. } => {
                    open.push(Open { line, anchor: *anchor, merge, children: Vec::new() });
                    if open.len() > DEPTH_MAX {
                        return Err(too_large(line));
                    }
                    continue;
                }
                Event::SequenceEnd { .. } | Event::MappingEnd { .. }
                    if let Some(Open { line, anchor, merge, children }) = open.pop() =>
                {
                    let size = 1 + children.iter().map(|child| child.size).sum::<usize>();
                    let bytes = children.iter().map(|child| child.bytes).sum();
                    let depth = 1 + children.iter().map(|child| child.depth).max().unwrap_or(0);
                    let value = if matches!(event, Event::MappingEnd { .. }) {
                        map(&children)?
                    } else {
                        Value::List(children.into())
                    };
                    (Node { line, value, merge, bytes, size, depth }, anchor)
                }
                _ => continue,
            };
        values += 1;
        if values > VALUES_MAX || node.depth > DEPTH_MAX {
            return Err(too_large(line));
        }
        if anchor != 0 {
            anchors.insert(anchor, node.clone());
        }
        open.last_mut().map_or(&mut documents, |parent| &mut parent.children).push(node);
    }
    Ok(documents)
}

fn too_large(line: usize) -> Error {
    let message = format!("it has more than {VALUES_MAX} values or {DEPTH_MAX} levels; use a smaller file");
    Error { line, message }
}

/// `children` are keys and values in turn. A map's own keys win over merged ones, and earlier merged ones over later.
fn map(children: &[Node]) -> Result<Value, Error> {
    let mut lines = BTreeMap::new();
    let (mut entries, mut merged) = (Vec::new(), Vec::new());
    for [key, value] in children.as_chunks().0 {
        let name = key.text().unwrap_or_default();
        if name == "<<" {
            merged.extend(value.items().iter().flat_map(Node::entries));
        } else if let Some(first) = lines.insert(name, key.line) {
            let message = format!("the key {name:?} stands in line {first} too; remove one of them");
            return Err(Error { line: key.line, message });
        } else {
            entries.push((name.to_owned(), Node { line: key.line, ..value.clone() }));
        }
    }
    entries
        .extend(merged.into_iter().filter(|(name, node)| lines.insert(name, node.line).is_none()).cloned());
    Ok(Value::Map(entries.into()))
}
