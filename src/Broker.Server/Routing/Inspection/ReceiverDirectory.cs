using System.Text.Json.Serialization;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Routing.Inspection;

/// <summary>
/// Lists the consumers that receive through the router. They send no heartbeats, so no coordinator knows them, and each
/// broker remembers its own. Thread-safe.
/// </summary>
internal sealed partial class ReceiverDirectory(IClusterView cluster, PeerMesh mesh, TimeProvider time)
{
    public static readonly PeerCall<string, QueueReceiver[]> Call = new(
        PeerMethods.QueueReceivers, PeerCodec.Text, PeerCodec.Json(ReceiverJson.Default.QueueReceiverArray));

    private const int MaxEntries = 10_000;
    private const int MaxReported = 1_000;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A worker with timed locks has no session while it processes its jobs.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Key, (int Sessions, long LeftAt)> _entries = [];

    public void Serve() => mesh.Serve(Call, (_, group) => Local(group));

    /// <returns>Null if the directory is full. The consumer then works without being listed.</returns>
    public IDisposable? Add(string group, string protocol, in CallContext caller, LockLifetime locks)
    {
        Key key = new(group, protocol, caller.ClientId, caller.Address, locks);
        lock (_entries)
        {
            if (!_entries.TryGetValue(key, out var entry) && _entries.Count == MaxEntries)
                return null;
            _entries[key] = (entry.Sessions + 1, 0);
            return new Listing(this, key);
        }
    }

    public void Expire()
    {
        lock (_entries)
        {
            foreach ((Key key, (int sessions, long leftAt)) in _entries)
            {
                if (sessions == 0 && time.GetElapsedTime(leftAt) >= Linger)
                    _entries.Remove(key);
            }
        }
    }

    /// <summary>Omits the brokers that do not respond, or that predate this call.</summary>
    public async Task<QueueReceiver[]> FindAsync(string group)
    {
        Task<PeerResult<QueueReceiver[]>>[] calls = [.. cluster.Image.Brokers.Keys
            .Where(id => id != cluster.Self && cluster.IsAlive(id))
            .Select(async id => await mesh.SendAsync(id, Call, group, CallTimeout, CancellationToken.None))];
        List<QueueReceiver> all = [.. Local(group)];
        foreach (Task<PeerResult<QueueReceiver[]>> call in calls)
            all.AddRange((await call).Value ?? []);
        return [.. all.OrderBy(each => each.ClientId, StringComparer.Ordinal).ThenBy(each => each.Broker)];
    }

    private QueueReceiver[] Local(string group)
    {
        lock (_entries)
        {
            return [.. _entries.Where(each => each.Key.Group == group).Take(MaxReported).Select(each =>
                new QueueReceiver(
                    each.Key.Protocol, each.Key.ClientId, each.Key.Host, cluster.Self.Value, each.Value.Sessions))];
        }
    }

    private void Remove(Key key)
    {
        lock (_entries)
        {
            _entries.Remove(key, out var entry);
            if (entry.Sessions > 1 || key.Locks == LockLifetime.Timed)
                _entries[key] = (entry.Sessions - 1, time.GetTimestamp());
        }
    }

    private readonly record struct Key(string Group, string Protocol, string ClientId, string Host, LockLifetime Locks);

    private sealed class Listing(ReceiverDirectory directory, Key key) : IDisposable
    {
        public void Dispose() => directory.Remove(key);
    }

    [JsonSerializable(typeof(QueueReceiver[]))]
    private sealed partial class ReceiverJson : JsonSerializerContext;
}
