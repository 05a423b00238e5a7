using System.Collections.Concurrent;
using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Connections;

namespace Broker.Server.Monitoring.Connections;

/// <summary>The client connections of all protocols on this broker. Thread-safe.</summary>
internal sealed class OpenConnections(BrokerId self, TimeProvider time)
{
    private readonly ConcurrentDictionary<long, Entry> _open = [];

    /// <summary>Differs between the runs of a broker, so that an old id cannot close a new connection.</summary>
    private readonly string _idPrefix = string.Create(
        CultureInfo.InvariantCulture, $"{self}-{time.GetUtcNow().ToUnixTimeMilliseconds() & 0xffffff:x6}-");

    private long _lastNumber;

    /// <summary>Null if the text is no connection id.</summary>
    public static BrokerId? BrokerOf(string id) =>
        id.Split('-') is [var broker, _, _] && int.TryParse(broker, CultureInfo.InvariantCulture, out int value)
            ? new(value)
            : null;

    /// <summary>Filters, sorts and pages this broker's connections. Leaves out the tunnels.</summary>
    public ConnectionPage List(ListConnectionsRequest request, AccessRules access)
    {
        IEnumerable<ConnectionSummary> open = Summaries().Where(each => !each.IsTunnel);
        ConnectionDescription[] matches =
        [
            .. open.Where(each => Matches(each, request)).Select(each => Describe(self, _idPrefix, each) with
            {
                UsesOldPassword = each.Credential is { } used && access.FormerOf(used.User).Overlapping.Contains(used),
            }),
        ];
        return ConnectionOrder.PageOf(matches, request, matches.Length, hasMore: false);
    }

    /// <summary>Lists a connection until the result is disposed.</summary>
    public IDisposable Add(IOpenConnection connection)
    {
        Entry entry = new(this, Interlocked.Increment(ref _lastNumber), connection)
        {
            Opened = time.GetTimestamp(),
            ConnectedAt = time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        return _open[entry.Number] = entry;
    }

    public ConnectionReport ListKafka(ConnectionQuery query)
    {
        ConnectionSummary[] matches =
            [.. Summaries().Where(each => each.Protocol == ConnectionDescription.Kafka && each.Contains(query.Search))];
        ConnectionSummary[] rest = [.. matches.Where(each => each.Id > query.After).OrderBy(each => each.Id)];
        return new([.. rest.Take(query.Limit)], matches.Length, rest.Length > query.Limit);
    }

    /// <summary>Null if there is no such connection. Without force, one with exclusive queues stays open.</summary>
    public ClosedConnection? Close(CloseConnectionRequest request)
    {
        if (!request.Id.StartsWith(_idPrefix, StringComparison.Ordinal)
            || !long.TryParse(request.Id.AsSpan(_idPrefix.Length), CultureInfo.InvariantCulture, out long number)
            || _open.GetValueOrDefault(number) is not { IsClosing: false } entry
            || SummaryOf(entry) is not { IsTunnel: false } summary)
        {
            return null;
        }

        ClosedConnection closed =
            new(Describe(self, _idPrefix, summary), EffectOf(summary.Protocol), entry.Connection.ExclusiveQueues);
        if (!request.ValidateOnly && (request.Force || closed.ExclusiveQueues == 0))
        {
            entry.IsClosing = true;
            entry.Connection.Close();
        }

        return closed;
    }

    private static bool Matches(ConnectionSummary each, ListConnectionsRequest request) =>
        (request.User is null || each.Principal == request.User || each.Principal == $"User:{request.User}")
        && (request.ClientId ?? each.ClientId) == each.ClientId
        && (request.Protocol ?? each.Protocol) == each.Protocol
        && (request.Search is null or "" || each.Contains(request.Search));

    private static string EffectOf(string protocol) => protocol switch
    {
        ConnectionDescription.Amqp091 => "Its unacknowledged messages are delivered again, and its transactions roll "
            + "back. Messages that it publishes without confirms may be lost. An auto-delete queue that loses its last "
            + "consumer is deleted.",
        ConnectionDescription.Amqp => "Its unsettled messages are delivered again, and its transactions roll back. "
            + "Its temporary queues and non-durable subscriptions are deleted.",
        ConnectionDescription.Kafka => "Its requests in flight are completed first. The client stays in its group.",
        _ => "Its requests have five seconds to finish. The locks of its jobs stay until they expire.",
    } + " Most clients connect again at once.";

    private static ConnectionDescription Describe(BrokerId broker, string idPrefix, ConnectionSummary each) => new(
        idPrefix + each.Id.ToString(CultureInfo.InvariantCulture), broker.Value, each.Protocol, each.Listener,
        each.Address, each.Principal, each.ClientId, each.Software, each.VirtualHost, each.ConnectedAt, each.AgeMs,
        each.IdleMs, each.RequestsInFlight);

    private IEnumerable<ConnectionSummary> Summaries() => _open.Values.Where(each => !each.IsClosing).Select(SummaryOf);

    // The age less the idle time is a sort key, so it must not change while the client is silent.
    private ConnectionSummary SummaryOf(Entry entry)
    {
        long activeMs = (long)time.GetElapsedTime(entry.Opened, entry.Connection.LastActive).TotalMilliseconds;
        long ageMs = (long)time.GetElapsedTime(entry.Opened).TotalMilliseconds;
        return entry.Connection.Describe() with
        {
            Id = entry.Number,
            ConnectedAt = entry.ConnectedAt,
            AgeMs = ageMs,
            IdleMs = ageMs - activeMs,
        };
    }

    private sealed record Entry(OpenConnections Owner, long Number, IOpenConnection Connection) : IDisposable
    {
        public long Opened { get; init; }

        public long ConnectedAt { get; init; }

        public bool IsClosing { get; set; }

        public void Dispose() => Owner._open.TryRemove(Number, out _);
    }
}
