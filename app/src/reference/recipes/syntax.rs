//! Defines the comments, strings and keywords of the recipes' languages.

use crate::ui::lexer::{Delimited, Kind, Syntax};

const LINE_COMMENT: Delimited = ("//", "\n", Kind::Comment);
const BLOCK_COMMENT: Delimited = ("/*", "*/", Kind::Comment);
const STRING: Delimited = ("\"", "\"", Kind::Value);
const TEXT_BLOCK: Delimited = ("\"\"\"", "\"\"\"", Kind::Value);
const RAW_STRING: Delimited = ("`", "`", Kind::Value);

pub(super) const TYPESCRIPT: Syntax = Syntax {
    delimited: &[LINE_COMMENT, BLOCK_COMMENT, ("'", "'", Kind::Value), RAW_STRING],
    keywords: "async,await,catch,const,export,finally,for,from,function,if,import,let,new,of,return,throw,try,type",
    is_sql: false,
};

pub(super) const PYTHON: Syntax = Syntax {
    delimited: &[("#", "\n", Kind::Comment), TEXT_BLOCK, STRING],
    keywords: "and,class,def,else,finally,for,from,if,import,in,is,not,or,raise,return,try,while,with",
    is_sql: false,
};

pub(super) const JAVA: Syntax = Syntax {
    delimited: &[LINE_COMMENT, BLOCK_COMMENT, TEXT_BLOCK, STRING],
    keywords: "catch,class,else,enum,final,finally,for,if,implements,import,interface,new,package,private,public,\
        record,return,static,throw,throws,try,var,void,while",
    is_sql: false,
};

pub(super) const GO: Syntax = Syntax {
    delimited: &[LINE_COMMENT, STRING, RAW_STRING],
    keywords: "case,const,defer,else,for,func,if,import,map,package,range,return,select,struct,switch,type,var",
    is_sql: false,
};
