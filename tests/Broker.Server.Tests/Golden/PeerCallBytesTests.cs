using System.Collections.Immutable;
using System.Reflection;
using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Groups.Share;
using Broker.Server.Handlers.Departing;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Node;
using Broker.Server.Partitions;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing.Calls;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Golden;

public sealed class PeerCallBytesTests
{
    private const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ILookup<string, byte[]> Bodies = GoldenFile.Read("peer-calls.txt", keyWords: 2);
    private static readonly Guid Uuid = new("00010203-0405-0607-0809-0a0b0c0d0e0f");
    private static readonly PartitionId Partition = new(new(Uuid), 7);
    private static readonly ReadOnlyMemory<byte> Raw = new byte[] { 1, 2, 3 };

    [Fact]
    public void Every_call_reads_its_golden_bodies_and_writes_them_back()
    {
        MethodInfo check = typeof(PeerCallBytesTests).GetMethod(nameof(RoundTrip), Static)!;
        var covered =
            from type in typeof(PeerMesh).Assembly.GetTypes().Concat(typeof(BrokerNode).Assembly.GetTypes())
            from call in type.GetFields(Static)
            where call.FieldType.Name == typeof(PeerCall<,>).Name
            let typed = check.MakeGenericMethod(call.FieldType.GenericTypeArguments)
            from key in (string[])typed.Invoke(null, [call.GetValue(null)])!
            select key;
        Assert.Equal(Bodies.Select(each => each.Key).Order(), covered.Order());
    }

    // JSON names its fields. In a binary body, a round trip would miss swapped fields or another byte order.
    [Fact]
    public void Binary_bodies_keep_their_meaning()
    {
        var snapshot = new LogBase(new(1), new(2), new(3), new(4), new(5), new(new(6), new(7), Raw));
        var hops = ImmutableSortedDictionary<BrokerId, int>.Empty.Add(new(3), 4);
        var links = new LinkReport(new(Uuid), true, [new(2)], hops);
        var origin = new PeerIdentity(new(Uuid), new(1), new(Uuid), new(Uuid));
        var owners = new Dictionary<string, long> { ["a"] = 4 };
        Writes(Rebuilds.SnapshotCall, Partition, snapshot);
        Writes(Rebuilds.ChunkCall, new(Partition, new(new(1), 2, 3, 4), 300), Raw);
        Writes(CleanPoints.Call, Partition, new LogIndex(300));
        Writes(LinkReport.Call, links, links);
        Writes(CallRelay.Call, new(origin, new(2), new(100), TimeSpan.FromSeconds(1), 4, true, Raw), new(default, Raw));
        Writes(PeerDiscovery.Call, "a:1", [new(new(2), new("b", 3)), new(new(4), new("c", 5))]);
        Writes(ShareRegistrar.Call, ("jobs", "a/b"), new(ErrorCode.None) { Initial = new(Partition.Topic, 7) });
        Writes(ConsumerPeers.ClaimCall, "gü", new(IsChanging: false, 300));
        Writes(PeerDisks.Call, new(DiskState.Hung, 300), new(DiskState.Hung, 300));
        Writes(ReplicaLookups.StateCall, new(Partition, new(300), new(2)), snapshot);
        Writes(ReplicaLookups.LogStartCall, Partition, (new LogIndex(1), new Offset(2)));
        Writes(BudgetMonitor.OwnersCall, [new(BudgetLevel.Full, 2, 3, owners)], default);
        Writes(TeamUsage.Call, new(Uuid, 1, Measures: true), new(Uuid, 1, [new(Partition, 2, 3)]));
        Writes(ClockSync.Call, default, new(DateTimeOffset.UnixEpoch, null));
    }

    [Fact]
    public void Large_bodies_are_not_copied()
    {
        Assert.All(
            [Rebuilds.ChunkCall.Response, MeshMetadataChannel.Call.Response, ForwardedRequests.Call.Request],
            codec => Assert.True(Raw.Span == codec.Decode(codec.Encode(Raw)).Span));
    }

    private static string[] RoundTrip<TRequest, TResponse>(PeerCall<TRequest, TResponse> call) =>
        [Check($"{call.Method} Request", call.Request), Check($"{call.Method} Response", call.Response)];

    private static string Check<T>(string key, PeerCodec<T> codec)
    {
        Assert.True(Bodies.Contains(key), $"Add a line '{key} BODY' to Golden/peer-calls.txt.");
        foreach (byte[] body in Bodies[key])
        {
            ReadOnlyMemory<byte> written = codec.Encode(codec.Decode(body));
            Assert.Equal(Encoding.Latin1.GetString(body), Encoding.Latin1.GetString(written.Span));
            if (body is [(byte)'{' or (byte)'[', ..])
            {
                Assert.Throws<InvalidDataException>(() => codec.Decode(body.AsMemory(..^1)));
                Assert.Throws<InvalidDataException>(() => codec.Decode("null"u8.ToArray()));
            }
        }

        return key;
    }

    private static void Writes<TIn, TOut>(PeerCall<TIn, TOut> call, TIn request, TOut response)
    {
        Assert.Equal(Bodies[$"{call.Method} Request"].First(), call.Request.Encode(request).ToArray());
        Assert.Equal(Bodies[$"{call.Method} Response"].First(), call.Response.Encode(response).ToArray());
    }
}
