using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Routing.Inspection;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Checks;

/// <summary>Authorizes a caller, and reads the live state of the cluster with or without a quorum.</summary>
internal sealed class ClusterInspection(
    IClusterView cluster, BrokerInspector inspector, ClusterService quorums, Authorizer authorizer, TimeProvider time)
{
    private const int QuorumRetries = 3;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Shorter than a check's, because the console polls.</summary>
    private static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(3);

    public async Task<IReadOnlyList<LinkStatus>> DescribeLinksAsync(CallContext call, HealthRequest request)
    {
        BrokerSurvey survey = Authorize(call, DescribeTimeout, request.Unreachable);
        await survey.CollectAsync(Alive(call));
        return [.. survey.Links];
    }

    public async Task<ReplicasResponse> DescribeReplicasAsync(CallContext call, ReplicasRequest request)
    {
        BrokerSurvey survey = Authorize(call, DescribeTimeout, null);
        IEnumerable<SurveyedPartition> visible =
            from name in request.Partitions.Distinct()
            let topic = cluster.Image.FindTopic(name.Topic ?? "")
            where (uint)name.Partition < topic?.Partitions.Count && authorizer.CanSeeTopic(call, name.Topic)
            select new SurveyedPartition(topic, name.Partition);
        List<ReplicaReport> replicas = [];
        foreach (SurveyedPartition[] batch in visible.Chunk(BrokerSurvey.BatchSize))
            replicas.AddRange((await survey.DescribeReplicasAsync(batch, _ => true)).SelectMany(each => each));
        return new ReplicasResponse(replicas, [.. survey.Silent.Keys]);
    }

    /// <summary>The first step of a check. It also catches up with the metadata leader, if there is one.</summary>
    public async Task<ClusterState> ReadAsync(CallContext call, IReadOnlyDictionary<int, string>? unreachable)
    {
        BrokerSurvey survey = Authorize(call, CheckTimeout, unreachable);
        await survey.CollectAsync(Alive(call));
        QuorumState quorum = await DescribeQuorumAsync(call);

        // A voter that responds late looks like one that lost its log, and an election like an outage.
        for (int i = 0; i < QuorumRetries && (quorum.IsElecting || quorum.Missing.Any(survey.IsResponding)); i++)
        {
            await Task.Delay(RetryPause, time, call.Cancellation);
            quorum = await DescribeQuorumAsync(call);
        }

        if (quorum.Outage is null && !await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation))
            quorum = quorum with { Silent = $"broker {cluster.Self} could not catch up with its leader" };
        await cluster.SettleAsync([.. cluster.Image.Topics.Values], call.Cancellation);

        // Catching up may have revealed more brokers.
        ClusterImage image = cluster.Image;
        BrokerId[] alive = [.. Alive(call).Where(image.Brokers.ContainsKey)];
        await survey.CollectAsync(alive);
        return new ClusterState(image, alive, quorum, survey);
    }

    private BrokerSurvey Authorize(CallContext call, TimeSpan timeout, IReadOnlyDictionary<int, string>? unreachable)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
        return new BrokerSurvey(inspector, call with { Timeout = timeout }, authorizer, unreachable);
    }

    private IEnumerable<BrokerId> Alive(CallContext call) =>
        BrokerAddresses.Alive(cluster, call.Listener).Select(each => each.Broker.Id);

    private async Task<QuorumState> DescribeQuorumAsync(CallContext call)
    {
        var (error, quorum) = await quorums.DescribeQuorumAsync(call);
        return quorum is null
            ? new QuorumState([], [], [], error.Message)
            : QuorumState.Of(quorum, cluster.IsUnreachable);
    }
}

/// <param name="Alive">Omits a broker that lacks the caller's listener, because the caller cannot use it.</param>
internal sealed record ClusterState(
    ClusterImage Image, IReadOnlyList<BrokerId> Alive, QuorumState Quorum, BrokerSurvey Survey);
