using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Queues.Consumers;
using Broker.Server.Queues.State;
using Broker.Server.Timing;

namespace Broker.Server.Queues.Services;

/// <summary>
/// Reaches the <see cref="PartitionConsumers"/> of all of a topic's partitions, with one call per leader. Thread-safe.
/// </summary>
internal sealed partial class ConsumerLeaders(IClusterView cluster, ShareReplicas replicas, TimeProvider time)
{
    /// <summary>The response has one view per partition.</summary>
    public static readonly PeerCall<Request, PartitionView[]> Call = new(
        PeerMethods.SoleConsumers,
        PeerCodec.Json(SoleJson.Default.Request),
        PeerCodec.Json(SoleJson.Default.PartitionViewArray));

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private volatile PeerMesh? _mesh;

    public void Serve(PeerMesh mesh)
    {
        mesh.Serve(Call, (_, request, _) => new(RunLocallyAsync(request)));
        _mesh = mesh;
    }

    /// <returns>The view of each partition in order.</returns>
    public Task<PartitionView[]> SurveyAsync(string group, TopicImage topic, string candidate) =>
        CallAllAsync(topic, new(group, topic.Id.Value, candidate, []), static _ => null);

    /// <summary>True once all partitions have committed the reservation, and no other member has locks.</summary>
    /// <param name="views">The result of a survey.</param>
    public async Task<bool> ReserveAsync(string group, TopicImage topic, SoleConsumer claim, PartitionView[] views)
    {
        Request request = new(group, topic.Id.Value, claim.Member, [])
        {
            Reserves = views.Length,
            IsExclusive = claim.IsExclusive,
            IsAwaited = claim.IsAwaited,
        };
        return PartitionView.AreComplete(await CallAllAsync(topic, request, index => views[index].Sole));
    }

    /// <summary>Makes one attempt, because the fetch that calls it repeats itself.</summary>
    private Task<PartitionView[]> CallAllAsync(TopicImage topic, Request request, Func<int, string?> expected)
    {
        Target[] targets = [.. topic.Partitions.Select((_, index) => new Target(index, expected(index)))];
        return new Retries(time, TimeSpan.Zero)
            .RunAsync(targets, each => cluster.LeaderOf(topic, each.Index).Leader, SendAsync, static _ => false);

        async Task<PartitionView[]> SendAsync(BrokerId leader, Target[] led) =>
            await CallAsync(leader, request with { Targets = led }) is var views && views.Length == led.Length
                ? views
                : Array.ConvertAll(led, _ => PartitionView.Unavailable);
    }

    private async Task<PartitionView[]> CallAsync(BrokerId leader, Request request) =>
        leader == cluster.Self ? await RunLocallyAsync(request)
        : leader == BrokerId.None || _mesh is not { } mesh ? []
        : (await mesh.SendAsync(leader, Call, request, Timeout, CancellationToken.None)).Value ?? [];

    private async Task<PartitionView[]> RunLocallyAsync(Request request)
    {
        Task<PartitionView?>[] running = Array.ConvertAll(request.Targets, each => RunLocallyAsync(request, each));
        Task all = Waiting.AllAsync(running);
        return all.IsCompleted || await all.WithinAsync(Timeout, time, CancellationToken.None)
            ? Array.ConvertAll(running, each => each.GetAwaiter().GetResult() ?? PartitionView.Unavailable)
            : [];
    }

    private async Task<PartitionView?> RunLocallyAsync(Request request, Target target)
    {
        if (replicas.Find(new PartitionId(new TopicId(request.Topic), target.Index)) is not { } replica
            || replica.Find(request.Group, create: request.Reserves > 0, out SharePartition? share) != ErrorCode.None)
        {
            return null;
        }

        if (share is null)
            return PartitionView.Unused;
        if (request.Reserves == 0)
            return share.Consumers.View(request.Member);

        // A deposed leader does not know the locks of its successor.
        SoleConsumer claim = new(request.Member, request.IsExclusive, request.IsAwaited);
        return share.Consumers.Reserve(claim, target.Expected, request.Reserves) is not null
            && await share.Flush() && await share.ConfirmLeadershipAsync()
                ? PartitionView.Unused
                : null;
    }

    /// <param name="Member">The candidate.</param>
    internal sealed record Request(string Group, Guid Topic, string Member, Target[] Targets)
    {
        /// <summary>The topic's number of partitions in a reservation; 0 in a survey.</summary>
        public int Reserves { get; init; }

        public bool IsExclusive { get; init; }

        public bool IsAwaited { get; init; }
    }

    /// <param name="Expected">In a reservation: the sole consumer that it may replace.</param>
    internal sealed record Target(int Index, string? Expected);

    [JsonSerializable(typeof(Request))]
    [JsonSerializable(typeof(PartitionView[]))]
    private sealed partial class SoleJson : JsonSerializerContext;
}
