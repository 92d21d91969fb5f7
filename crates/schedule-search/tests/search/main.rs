//! Tests the search on toy worlds. `SEARCH_SEEDS=0..30000` tries more random worlds.

mod endings;
mod reduction;
mod replay;
mod toy;
