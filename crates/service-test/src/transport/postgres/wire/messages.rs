//! The names of the protocol's messages, as in PostgreSQL's manual.

use super::Frame;

macro_rules! messages {
    ($(#[$comment:meta])* $name:ident { $($message:ident = $tag:literal,)* }) => {
        $(#[$comment])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[repr(u8)]
        pub enum $name {
            $($message = $tag,)*
            /// Any message type that the proxy forwards without parsing.
            Other = 0,
        }

        impl $name {
            pub(super) fn of(tag: u8) -> Self {
                match tag {
                    $($tag => Self::$message,)*
                    _ => Self::Other,
                }
            }

            pub fn frame(self, body: &[u8]) -> Frame {
                Frame::new(self as u8, body)
            }
        }
    };
}

messages! {
    /// The types of the messages that a client sends to PostgreSQL.
    ClientMessage {
        Bind = b'B',
        Close = b'C',
        CopyData = b'd',
        CopyDone = b'c',
        CopyFail = b'f',
        Describe = b'D',
        Execute = b'E',
        Flush = b'H',
        Parse = b'P',
        Query = b'Q',
        Sync = b'S',
        Terminate = b'X',
    }
}

messages! {
    /// The types of the messages that PostgreSQL sends to a client.
    ServerMessage {
        Authentication = b'R',
        BackendKeyData = b'K',
        BindComplete = b'2',
        CloseComplete = b'3',
        CommandComplete = b'C',
        CopyInResponse = b'G',
        DataRow = b'D',
        EmptyQueryResponse = b'I',
        ErrorResponse = b'E',
        NegotiateProtocolVersion = b'v',
        NoData = b'n',
        NoticeResponse = b'N',
        NotificationResponse = b'A',
        ParameterDescription = b't',
        ParameterStatus = b'S',
        ParseComplete = b'1',
        PortalSuspended = b's',
        ReadyForQuery = b'Z',
        RowDescription = b'T',
    }
}

impl ServerMessage {
    /// Whether this reply is the server's last one to a Parse, Bind, Describe, Execute or Close.
    pub(crate) fn ends_message(self) -> bool {
        matches!(
            self,
            Self::ParseComplete
                | Self::BindComplete
                | Self::CloseComplete
                | Self::RowDescription
                | Self::NoData
                | Self::CommandComplete
                | Self::EmptyQueryResponse
                | Self::PortalSuspended
        )
    }
}
