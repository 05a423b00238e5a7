using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Records;

/// <summary>
/// Prints records to standard output, bytes as they are.
/// </summary>
internal sealed class RecordPrinter(ConsumeFormat format, string separator)
{
    private readonly Stream _output = new BufferedStream(Console.OpenStandardOutput());
    private readonly byte[] _separator = KeySeparator.Parse(separator);

    public void Print(ConsumedRecord<byte[], byte[]> record, int? deliveryCount = null)
    {
        if (format == ConsumeFormat.Json)
        {
            _output.Write(Encoding.UTF8.GetBytes(Json.Line(ForMachines(record, deliveryCount))));
        }
        else
        {
            if (format == ConsumeFormat.KeyValue)
            {
                _output.Write(record.Key);
                _output.Write(_separator);
            }

            _output.Write(record.Value);
        }

        _output.WriteByte((byte)'\n');
        _output.Flush();
    }

    private static JsonObject ForMachines(ConsumedRecord<byte[], byte[]> record, int? deliveryCount) =>
        new()
        {
            ["topic"] = record.Partition.Topic,
            ["partition"] = record.Partition.Partition,
            ["offset"] = record.Offset.Value,
            ["deliveryCount"] = deliveryCount,
            ["timestamp"] = record.Timestamp.ToUnixTimeMilliseconds(),
            ["key"] = Text(record.Key),
            ["keyBase64"] = Base64(record.Key),
            ["value"] = Text(record.Value),
            ["valueBase64"] = Base64(record.Value),
            ["headers"] = record.Headers.Count == 0
                ? null
                : record.Headers.Select(header => new JsonObject
                {
                    ["key"] = header.Key,
                    ["value"] = Text(header.Value),
                    ["valueBase64"] = Base64(header.Value),
                }).ToJson(),
        };

    private static string? Text(byte[]? bytes) =>
        bytes is not null && Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>For bytes that are no text.</summary>
    private static string? Base64(byte[]? bytes) =>
        bytes is not null && !Utf8.IsValid(bytes) ? Convert.ToBase64String(bytes) : null;
}
