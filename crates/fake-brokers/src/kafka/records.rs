//! Reads the record batches that producers send, and writes those that consumers get.

use std::io::Read;

use anyhow::ensure;
use bytes::{Bytes, BytesMut};
use kafka_protocol::compression::{Decompressor, Snappy};
use kafka_protocol::records::{
    Compression, NO_PARTITION_LEADER_EPOCH, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, Record,
    RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions, TimestampType,
};

use crate::connection::Refusal;
use crate::limits::{MESSAGES_MAX, REQUEST_BYTES_MAX};
use crate::message::Envelope;
use crate::{Address, Draft};

const BATCH_VERSION: i8 = 2;

fn decompress(batch: &mut Bytes, compression: Compression) -> anyhow::Result<Bytes> {
    let read = |reader: &mut dyn Read| {
        let mut plain = Vec::new();
        reader.take(REQUEST_BYTES_MAX as u64 + 1).read_to_end(&mut plain).map(|_| Bytes::from(plain))
    };
    let plain = match compression {
        Compression::None => batch.clone(),
        Compression::Gzip => read(&mut flate2::read::MultiGzDecoder::new(&batch[..]))?,
        Compression::Lz4 => read(&mut lz4_flex::frame::FrameDecoder::new(&batch[..]))?,
        Compression::Zstd => read(&mut zstd::Decoder::new(&batch[..])?)?,
        Compression::Snappy => Snappy::decompress(batch, |plain| Ok(plain.clone()))?,
    };
    ensure!(
        plain.len() <= REQUEST_BYTES_MAX,
        "it is larger than the limit of {} MiB",
        REQUEST_BYTES_MAX >> 20
    );
    Ok(plain)
}

pub(super) fn decode(batches: Bytes, address: &Address) -> Result<Vec<Draft>, Refusal> {
    let records =
        read_all(batches).map_err(|error| format!("a batch of Kafka records cannot be read: {error}"))?;
    let draft = |record: Record| {
        let nulls = record.headers.iter().filter(|(_, value)| value.is_none());
        let envelope = Envelope::Kafka(nulls.map(|(name, _)| name.to_string()).collect());
        let headers =
            record.headers.into_iter().map(|(name, value)| (name.to_string(), value.unwrap_or_default()));
        Draft {
            key: record.key,
            headers: headers.collect(),
            body: record.value,
            timestamp: record.timestamp,
            envelope,
            ..Draft::new(address.clone(), Bytes::new())
        }
    };
    Ok(records.into_iter().map(draft).collect())
}

fn read_all(mut batches: Bytes) -> anyhow::Result<Vec<Record>> {
    let headers = RecordBatchDecoder::decode_batch_info(&mut batches.clone())?;
    let count: u64 = headers.iter().map(|header| u64::from(header.record_count.unsigned_abs())).sum();
    ensure!(count <= MESSAGES_MAX as u64, "it has more than the limit of {MESSAGES_MAX} records");
    let mut records = Vec::new();
    while !batches.is_empty() {
        records.extend(
            RecordBatchDecoder::decode_with_custom_compression(&mut batches, Some(decompress))?.records,
        );
    }
    Ok(records)
}

/// A batch of one record.
pub(super) fn encode(draft: &Draft, offset: i64) -> Result<Bytes, Refusal> {
    let is_null = |name| matches!(&draft.envelope, Envelope::Kafka(nulls) if nulls.contains(name));
    let record = Record {
        transactional: false,
        control: false,
        delete_horizon: false,
        partition_leader_epoch: NO_PARTITION_LEADER_EPOCH,
        producer_id: NO_PRODUCER_ID,
        producer_epoch: NO_PRODUCER_EPOCH,
        timestamp_type: TimestampType::Creation,
        offset,
        sequence: NO_SEQUENCE,
        timestamp: draft.timestamp,
        key: draft.key.clone(),
        value: draft.body.clone(),
        headers: draft
            .headers
            .iter()
            .map(|(name, value)| (name.clone().into(), (!is_null(name)).then(|| value.clone())))
            .collect(),
    };
    let mut batch = BytesMut::new();
    let options = RecordEncodeOptions { version: BATCH_VERSION, compression: Compression::None };
    RecordBatchEncoder::encode(&mut batch, [&record], &options)
        .map_err(|error| format!("a Kafka record cannot be written: {error}"))?;
    Ok(batch.freeze())
}
