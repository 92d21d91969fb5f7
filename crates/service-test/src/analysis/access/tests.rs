//! Tests the analysis on a schema that PostgreSQL describes.

mod exclusion;
mod fixture;
mod locks;
mod meetings;
mod order;
mod reads;
mod routines;
