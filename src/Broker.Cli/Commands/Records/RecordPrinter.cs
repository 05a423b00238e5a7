using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin;
using Broker.Schemas.Records;

namespace Broker.Cli.Commands.Records;

/// <summary>Prints records, decoded if it has a decoder. Control characters are escaped only on a terminal.</summary>
/// <param name="token">The command's. The end of a read must not cancel the printing of its last record.</param>
internal sealed class RecordPrinter(
    ConsumeFormat format, string separator, RecordConverter? decoder, CancellationToken token)
{
    private static readonly JsonWriterOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly PayloadFields Key = new("key"), Value = new("value");

    private readonly Stream _output = new BufferedStream(Console.OpenStandardOutput());
    private readonly byte[] _separator = KeySeparator.Parse(separator);
    private readonly ArrayBufferWriter<byte> _json = new();

    /// <param name="job">Adds the state of a job that was not taken.</param>
    public async ValueTask PrintAsync(
        ConsumedRecord<byte[], byte[]> record, int? deliveryCount = null, PeekedJob? job = null)
    {
        DecodedPayload? key = format == ConsumeFormat.Value ? null : await DecodeAsync(decoder?.Keys, record.Key);
        DecodedPayload? value = await DecodeAsync(decoder?.Values, record.Value);
        Print(record, deliveryCount, job, key, value);

        async ValueTask<DecodedPayload?> DecodeAsync(PayloadConverter? converter, byte[]? bytes) =>
            converter is null || bytes is null
                ? null
                : await converter.DecodeAsync(bytes, record.Headers.Select(header => header.Key), token);
    }

    private static void Warn(ConsumedRecord<byte[], byte[]> record, string name, DecodedPayload? decoded)
    {
        if (decoded?.Error is { } error)
        {
            Console.Error.WriteLine($"warning: {record.Partition.Topic}-{record.Partition.Partition}, "
                + $"offset {record.Offset.Value}: the {name} is not decoded: {error}");
        }
    }

    private static void WritePayload(Utf8JsonWriter json, PayloadFields names, byte[]? bytes, DecodedPayload? decoded)
    {
        if (decoded is { Json: { } text, SchemaId: { } id })
        {
            json.WritePropertyName(names.Data);
            json.WriteRawValue(text, skipInputValidation: true);
            json.WriteString(names.Encoding, "schema");
            json.WriteNumber(names.SchemaId, id);
            if (decoded.Message is not null)
                json.WriteString(names.Message, decoded.Message);
            if (decoded.Original is not null)
                json.WriteBase64String(names.Original, decoded.Original);
            return;
        }

        if (bytes is null)
            return;
        if (Utf8.IsValid(bytes))
            json.WriteString(names.Data, bytes.AsSpan());
        else
            json.WriteBase64String(names.Base64, bytes);
        if (decoded?.Error is { } error)
            json.WriteString(names.Error, error);
    }

    private void Print(
        ConsumedRecord<byte[], byte[]> record, int? deliveryCount, PeekedJob? job, DecodedPayload? key,
        DecodedPayload? value)
    {
        if (format == ConsumeFormat.Json)
        {
            WriteJson(record, deliveryCount, job, key, value);
        }
        else
        {
            Warn(record, "key", key);
            Warn(record, "value", value);
            if (format == ConsumeFormat.KeyValue)
            {
                WriteData(key?.Json ?? record.Key);
                _output.Write(_separator);
            }

            WriteData(value?.Json ?? record.Value);
        }

        _output.WriteByte((byte)'\n');
        _output.Flush();
    }

    private void WriteData(ReadOnlySpan<byte> data) => _output.Write(
        Console.IsOutputRedirected ? data : Encoding.UTF8.GetBytes(PlainText.Lines(Encoding.UTF8.GetString(data))));

    private void WriteJson(
        ConsumedRecord<byte[], byte[]> record, int? deliveryCount, PeekedJob? job, DecodedPayload? key,
        DecodedPayload? value)
    {
        _json.ResetWrittenCount();
        using var json = new Utf8JsonWriter(_json, Relaxed);
        json.WriteStartObject();
        json.WriteString("topic", record.Partition.Topic);
        json.WriteNumber("partition", record.Partition.Partition);
        json.WriteNumber("offset", record.Offset.Value);
        if (deliveryCount is { } count)
            json.WriteNumber("deliveryCount", count);
        if (job?.DelayedUntil is { } due)
            json.WriteNumber("delayedUntil", due);
        if (job is not null)
            json.WriteBoolean("isLocked", job.IsLocked);
        json.WriteNumber("timestamp", record.Timestamp.ToUnixTimeMilliseconds());
        WritePayload(json, Key, record.Key, key);
        WritePayload(json, Value, record.Value, value);
        if (record.Headers.Count > 0)
        {
            json.WriteStartArray("headers");
            foreach (var header in record.Headers)
            {
                json.WriteStartObject();
                json.WriteString("key", header.Key);
                WritePayload(json, Value, header.Value, null);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        json.WriteEndObject();
        json.Flush();
        WriteData(_json.WrittenSpan);
    }
}
