using System.Text;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Admin.Tracing;

/// <summary>Selects the records whose key, headers or body have a value.</summary>
internal sealed class TraceFilter
{
    private const string HeaderPrefix = "header:";

    private readonly TraceValue _value;
    private readonly bool _searchesKey;
    private readonly bool _searchesBody;
    private readonly bool _searchesRoutingKey;

    /// <summary>Null for all.</summary>
    private readonly byte[][]? _headers;

    /// <exception cref="AdminException">The value is empty, or the field is unknown.</exception>
    public TraceFilter(string value, string? field)
    {
        _value = value == ""
            ? throw new AdminException(ErrorCode.InvalidRequest, "The value is empty; give a key, id or header value.")
            : new(value);
        _searchesKey = field is null or "key" or "any";
        _searchesBody = field is "body" or "any";
        _searchesRoutingKey = field is "routing-key" or "any";
        string[]? headers = field switch
        {
            null => [QueueHeaders.MessageId, QueueHeaders.CorrelationId],
            "any" => null,
            "key" or "body" => [],
            "message-id" => [QueueHeaders.MessageId],
            "correlation-id" => [QueueHeaders.CorrelationId],
            "routing-key" => ["amqp.routing-key"],
            _ when field.StartsWith(HeaderPrefix, StringComparison.Ordinal) && field != HeaderPrefix =>
                [field[HeaderPrefix.Length..]],
            _ => throw new AdminException(
                ErrorCode.InvalidRequest,
                "The field is unknown; use key, message-id, correlation-id, routing-key, header:NAME, body or any."),
        };
        _headers = headers is null ? null : Array.ConvertAll(headers, Encoding.UTF8.GetBytes);
    }

    /// <summary>Whether it is a dead letter without the original's content.</summary>
    public static bool IsOmitted(IncomingRecord record)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, QueueHeaders.DeadLetterOmitted))
                return true;
        }

        return false;
    }

    /// <summary>Whether a searched field has a schema, so that the tools show more of it than is compared.</summary>
    public bool HasEncodedField(IncomingRecord record) =>
        (_searchesKey && TraceValue.HasSchema(record.Key.GetValueOrDefault().Span))
        || (_searchesBody && TraceValue.HasSchema(record.Value.GetValueOrDefault().Span));

    public bool Matches(List<KeyValuePair<string, byte[]?>> headers) =>
        headers.Exists(header => _value.Is(header.Value) && IsSearched(Encoding.UTF8.GetBytes(header.Key)));

    public bool Matches(IncomingRecord record)
    {
        if (_searchesKey && record.Key is { Span: var key } && (_value.Is(key) || _value.IsEncodedIn(key)))
            return true;
        if (_searchesBody && record.Value is { Span: var body }
            && (_value.IsPartOf(body) || _value.Is(body) || _value.IsEncodedIn(body)))
        {
            return true;
        }

        foreach (RecordHeaderView header in record.Headers)
        {
            if (_value.Is(header.Value) && IsSearched(header.Key))
                return true;

            // A message of the default exchange has its routing key only in the envelope.
            if (_searchesRoutingKey && Ascii.Equals(header.Key, BasicRecord.Envelope) && _value.IsPartOf(header.Value)
                && _value.Is(Encoding.UTF8.GetBytes(BasicRecord.Read(record, queue: "").RoutingKey)))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsSearched(ReadOnlySpan<byte> header)
    {
        foreach (byte[] name in _headers ?? [])
        {
            if (header.SequenceEqual(name))
                return true;
        }

        return _headers is null;
    }
}
