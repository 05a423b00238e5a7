using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Messaging;
using Broker.Server.Services.Share;

namespace Broker.Server.Services.Admin.Queues;

/// <summary>Collects from all brokers when expiring queues were last used. Thread-safe.</summary>
internal sealed partial class QueueUsePeers(
    IClusterView cluster, PeerMesh mesh, QueueUses uses, ConsumerRegistry consumers)
{
    /// <summary>The request names queues, and the response has the milliseconds since the last use of each.</summary>
    public static readonly PeerCall<string[], long[]> Call = new(
        PeerMethods.QueueUse, PeerCodec.Json(UseJson.Default.StringArray), PeerCodec.Json(UseJson.Default.Int64Array))
    {
        RequiredLevel = FeatureLevel.QueuePolicies,
    };

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>The brokers that may have consumers: all but those whose process is known to have stopped.</summary>
    public (BrokerId Id, ProcessIncarnation Process)[] Running =>
    [
        .. from each in cluster.Image.Brokers.Values
           where each.Id == cluster.Self || cluster.IsAlive(each.Id) || cluster.MayBeRunning(each)
           select (each.Id, each.Process),
    ];

    public void Serve()
    {
        consumers.Leaving += group => uses.Touch(group);
        mesh.Serve(Call, (_, names) => Describe(names));
    }

    /// <summary>Adds what every running broker knows about these queues to this broker's uses.</summary>
    /// <exception cref="AdminException">A broker did not respond.</exception>
    public async Task CollectAsync(string[] names, CancellationToken stop)
    {
        foreach (Task<long[]?> reply in Array.ConvertAll(Running, each => QueryAsync(each.Id, names, stop)))
        {
            long[] idle = await reply ?? throw new AdminException(
                ErrorCode.BrokerNotAvailable,
                "A broker that may have consumers does not respond; restart or unregister it.");
            foreach ((string name, long idleMs) in names.Zip(idle))
                uses.Touch(name, idleMs);
        }
    }

    /// <summary>The time since any running broker saw the queue in use; 0 if one does not respond.</summary>
    public async Task<long> IdleMsAsync(string name, CancellationToken stop)
    {
        long idleMs = long.MaxValue;
        foreach (Task<long[]?> reply in Array.ConvertAll(Running, each => QueryAsync(each.Id, [name], stop)))
            idleMs = Math.Min(idleMs, (await reply)?[0] ?? 0);
        return idleMs;
    }

    private async Task<long[]?> QueryAsync(BrokerId broker, string[] names, CancellationToken stop) =>
        broker == cluster.Self ? Describe(names) : (await mesh.SendAsync(broker, Call, names, Timeout, stop)).Value;

    private long[] Describe(string[] names) =>
        Array.ConvertAll(names, name => consumers.HasLocal(name) ? 0 : uses.IdleMsOf(name));

    [JsonSerializable(typeof(string[]))]
    [JsonSerializable(typeof(long[]))]
    private sealed partial class UseJson : JsonSerializerContext;
}
