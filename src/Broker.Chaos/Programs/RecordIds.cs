using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traces;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Programs;

/// <summary>Puts a number into each input record of a program, and finds it in the output records.</summary>
internal sealed partial class RecordIds : IRecordFormat
{
    public const string Allowed = "value, key, header:NAME, json:PATH or regex:PATTERN";
    public const string Placeholder = "{id}";

    private const string Header = "chaos-id";

    private readonly string _kind;
    private readonly string _argument;
    private readonly string _template;
    private readonly string _line;
    private readonly Regex? _pattern;

    /// <param name="location">Where an output record has the id.</param>
    /// <param name="template">The value of input records; null for one that has the id in the same location.</param>
    /// <exception cref="ClusterException">Either is invalid.</exception>
    public RecordIds(string location, string? template)
    {
        (_kind, _argument) = location.Split(':', 2) switch
        {
            ["value" or "key"] => (location, ""),
            ["header" or "regex", { Length: > 0 }] parts => (parts[0], parts[1]),
            ["json", var path] when JsonPath().Match(path) is { Success: true } match =>
                ("json", match.Groups[1].Value),
            _ => throw new ClusterException($"--id {location}: use {Allowed}, such as json:order.id"),
        };
        try
        {
            _pattern = _kind == "regex" ? new Regex(_argument, RegexOptions.NonBacktracking) : null;
        }
        catch (Exception invalid) when (invalid is ArgumentException or NotSupportedException)
        {
            throw new ClusterException($"--id {location}: {invalid.Message}");
        }

        _line = template?.ReplaceLineEndings(" ") ?? Placeholder;
        _template = template ?? (_kind != "json" ? Placeholder : _argument.Split('.').Reverse()
            .Aggregate(Placeholder, (inner, name) => $"{{\"{JsonEncodedText.Encode(name)}\":{inner}}}"));
        if (_kind is not ("key" or "header") && !_template.Contains(Placeholder, StringComparison.Ordinal))
            throw new ClusterException($"--template must contain {Placeholder}, which stands for the record's number");
    }

    public IValueSchemas? Schemas { get; init; }

    /// <summary>The line that the feed command gets for a record.</summary>
    public string LineOf(long id) => _line.Replace(Placeholder, $"{id}", StringComparison.Ordinal);

    /// <exception cref="ClusterException">The template does not match the schema.</exception>
    public byte[] ValueOf(long id)
    {
        byte[] text = Encoding.UTF8.GetBytes(_template.Replace(Placeholder, $"{id}", StringComparison.Ordinal));
        return Schemas?.Encode(text) ?? text;
    }

    /// <summary>Records of one partition share a key, unless the key holds the id.</summary>
    public ProducerRecord Write(TopicPartition partition, long value)
    {
        byte[] id = RecordValue.Write(value);
        return new ProducerRecord
        {
            Topic = partition.Topic,
            Partition = partition.Partition,
            Key = _kind == "key" ? id : Encoding.UTF8.GetBytes($"key-{partition.Partition}"),
            Value = ValueOf(value),
            Headers = _kind == "header" && _argument != Header
                ? [new(Header, id), new(_argument, id)]
                : [new(Header, id)],
        };
    }

    public long Read(ConsumedRecord record) => RecordValue.Read(HeaderOf(record, Header));

    /// <summary>The id of an output record; null unless its location holds exactly one number.</summary>
    public long? Find(ConsumedRecord record) => NumberIn(FindText(PartsOf(record)));

    /// <summary>The id of a record in transit, which may be encoded with a schema.</summary>
    public long? FindInTransit(DeliveredRecord record) => NumberIn(FindText(Decoded(record)));

    public DeliveredRecord Decoded(DeliveredRecord record) =>
        Schemas is null ? record : record with { Value = Schemas.Decode(record.Value) };

    /// <summary>The text at the location of the id.</summary>
    public string? FindText(DeliveredRecord record) => (_kind switch
    {
        "key" => Decode(record.Key),
        "header" => record.Header(_argument),
        "json" => FindInJson(record.Value),
        "regex" => _pattern!.Match(Decode(record.Value)).Groups.Values.Take(2).Last().Value,
        _ => Decode(record.Value),
    })?.Trim();

    /// <summary>The id of an input record, which lacks the run's header if the user's command sent it.</summary>
    public long? FindInInput(DeliveredRecord record) =>
        NumberIn(record.Header(Header)) ?? FindInTransit(record) ?? NumberIn(Decode(record.Value));

    /// <summary>The id in a line of results: a value that has it at its location, or one word with a number.</summary>
    public long? FindInLine(string line)
    {
        if (long.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out long id))
            return id;
        bool isValue = _kind == "regex" || (_kind == "json" && line is ['{' or '[', ..]);
        return isValue ? NumberIn(FindText(new(null, Encoding.UTF8.GetBytes(line), _ => null)))
            : line.Any(char.IsWhiteSpace) ? null
            : NumberIn(line);
    }

    /// <summary>A number for an id that the program has chosen, by which the report follows its record.</summary>
    public static long HashOf(string id) => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(id))) >>> 1;

    public static DeliveredRecord PartsOf(ConsumedRecord record) =>
        new(record.Key, record.Value, name => Decode(HeaderOf(record, name)));

    public static string Quote(string text) =>
        $"'{string.Concat(text.Take(200).Select(c => char.IsControl(c) ? '.' : c))}'";

    public static string Describe(ConsumedRecord record)
    {
        string headers = string.Join(", ", record.Headers.Take(5).Select(each => $"{each.Key}={Show(each.Value)}"));
        return $"{record.Partition} offset {record.Offset.Value}: key {Show(record.Key)}, value {Show(record.Value)}"
            + (headers == "" ? "" : $", headers {headers}");

        static string Show(byte[]? bytes) => bytes is null ? "null" : Quote(Decode(bytes));
    }

    private static long? NumberIn(string? text) => OneNumber().Match(text ?? "") is { Success: true } match
        ? long.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture)
        : null;

    private static string Decode(byte[]? bytes) => Encoding.UTF8.GetString(bytes ?? []);

    private static byte[]? HeaderOf(ConsumedRecord record, string name) =>
        record.Headers.LastOrDefault(header => header.Key == name).Value;

    private string? FindInJson(byte[]? value)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(Decode(value).TrimStart('\uFEFF'));
            JsonElement element = document.RootElement;
            foreach (string name in _argument.Split('.'))
            {
                if (element.ValueKind == JsonValueKind.Array && int.TryParse(name, out int index)
                    && index >= 0 && index < element.GetArrayLength())
                {
                    element = element[index];
                }
                else if (element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out element))
                {
                    return null;
                }
            }

            return element.ValueKind == JsonValueKind.String ? element.GetString()
                : element.ValueKind != JsonValueKind.Number ? null
                : element.TryGetInt64(out long number) ? $"{number}"
                : $"{element.GetDouble()}";
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\A[^0-9]*([0-9]{1,18})[^0-9]*\z")]
    private static partial Regex OneNumber();

    [GeneratedRegex(@"\A(?:\$?\.)?([^.\[\]]+(?:\.[^.\[\]]+)*)\z")]
    private static partial Regex JsonPath();
}
