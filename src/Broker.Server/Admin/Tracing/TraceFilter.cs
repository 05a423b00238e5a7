using System.Text;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Admin.Tracing;

/// <summary>Selects the records whose key or headers have a value.</summary>
internal sealed class TraceFilter
{
    private const string HeaderPrefix = "header:";

    private readonly byte[] _value;
    private readonly bool _searchesKey;
    private readonly byte[][] _headers;

    /// <exception cref="AdminException">The value is empty, or the field is unknown.</exception>
    public TraceFilter(string value, string? field)
    {
        _value = value == ""
            ? throw new AdminException(ErrorCode.InvalidRequest, "The value is empty; give a key, id or header value.")
            : Encoding.UTF8.GetBytes(value);
        _searchesKey = field is null or "key";
        string[] headers = field switch
        {
            null => [QueueHeaders.MessageId, QueueHeaders.CorrelationId],
            "key" => [],
            "message-id" => [QueueHeaders.MessageId],
            "correlation-id" => [QueueHeaders.CorrelationId],
            _ when field.StartsWith(HeaderPrefix, StringComparison.Ordinal) && field != HeaderPrefix =>
                [field[HeaderPrefix.Length..]],
            _ => throw new AdminException(
                ErrorCode.InvalidRequest, "The field is unknown; use key, message-id, correlation-id or header:NAME."),
        };
        _headers = Array.ConvertAll(headers, Encoding.UTF8.GetBytes);
    }

    public bool Matches(List<KeyValuePair<string, byte[]?>> headers) => headers.Exists(header =>
        header.Value.AsSpan().SequenceEqual(_value) && IsSearched(Encoding.UTF8.GetBytes(header.Key)));

    public bool Matches(IncomingRecord record)
    {
        if (_searchesKey && record.Key is { } key && key.Span.SequenceEqual(_value))
            return true;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Value.SequenceEqual(_value) && IsSearched(header.Key))
                return true;
        }

        return false;
    }

    private bool IsSearched(ReadOnlySpan<byte> header)
    {
        foreach (byte[] name in _headers)
        {
            if (header.SequenceEqual(name))
                return true;
        }

        return false;
    }
}
