using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// DescribeQuorum, versions 0 to 2. Any broker describes <c>__cluster_metadata</c> by querying all others. A broker
/// that does not respond, or a voter that currently has no vote, has log end offset -1, and last fetch times are
/// unknown. Unlike in Kafka, a partition's leader also describes that partition. Any other broker returns the leader's
/// id and the state of its own replica. Tagged fields carry the data that Kafka has no field for.
/// </summary>
internal sealed class DescribeQuorumHandler(ClusterService admin, PartitionService partitions, IClusterView cluster)
    : MessageHandler<DescribeQuorumRequest, DescribeQuorumResponse>(ApiKey.DescribeQuorum)
{
    /// <summary>An estimate for one voter or observer in the response.</summary>
    private const int MemberBytes = 256;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<DescribeQuorumRequest, DescribeQuorumResponse> exchange, RequestContext context)
    {
        (DescribeQuorumRequest request, DescribeQuorumResponse response) = (exchange.Request, exchange.Response);
        foreach (DescribeQuorumRequest.TopicData asked in request.Topics)
        {
            DescribeQuorumResponse.TopicData topic = response.Topics.Add();
            topic.TopicName = asked.TopicName;
            foreach (DescribeQuorumRequest.PartitionData partition in asked.Partitions)
            {
                await exchange.Listing!.AddAsync((long)MemberBytes * cluster.Image.Brokers.Count);
                DescribeQuorumResponse.PartitionData shown = topic.Partitions.Add();
                shown.PartitionIndex = partition.PartitionIndex;
                if (asked.TopicName == ClusterService.MetadataTopic)
                    await DescribeMetadataAsync(shown, context.Call);
                else
                    await DescribeAsync(asked.TopicName, shown, context.Call);
                if (shown.ErrorCode == ErrorCode.ClusterAuthorizationFailed)
                    (response.ErrorCode, response.ErrorMessage) = (shown.ErrorCode, shown.ErrorMessage);
            }
        }

        AddNodes(response, context.Listener);
        return true;
    }

    private void AddNodes(DescribeQuorumResponse response, string listenerName)
    {
        foreach ((BrokerRegistration broker, HostAndPort address) in
            BrokerAddresses.Alive(cluster, listenerName))
        {
            DescribeQuorumResponse.Node node = response.Nodes.Add();
            node.NodeId = broker.Id;
            DescribeQuorumResponse.Listener listener = node.Listeners.Add();
            (listener.Host, listener.Port) = (address.Host, (ushort)address.Port);

            // The Java client rejects a listener name that is not upper case.
            listener.Name = listenerName.ToUpperInvariant();
        }
    }

    private async ValueTask DescribeAsync(
        string name, DescribeQuorumResponse.PartitionData shown, CallContext call)
    {
        BrokerId self = cluster.Self;
        (shown.ErrorCode, LeaderView leader, GroupView? view) =
            await partitions.DescribeQuorumAsync(call, new(name, shown.PartitionIndex));
        if (shown.ErrorCode != ErrorCode.None)
        {
            shown.ErrorMessage = ErrorText.MessageFor(shown.ErrorCode);
            return;
        }

        if (view is not null)
        {
            var quorum = new QuorumEncoding(view, self);
            quorum.FillOwn(shown.Raft = new DescribeQuorumResponse.RaftState());
            if (view.Status.IsLeader)
                quorum.FillMembers(shown, shown.Raft);
        }

        (shown.LeaderId, shown.LeaderEpoch) = (leader.Leader, leader.Epoch.Value);
        if (view is not { Status.IsLeader: true })
            (shown.ErrorCode, shown.ErrorMessage) = (ErrorCode.NotLeaderOrFollower, WhoLeads(self, leader.Leader));
    }

    private static string WhoLeads(BrokerId self, BrokerId leader) => leader == BrokerId.None
        ? $"Broker {self} does not know the leader; try another replica."
        : $"Broker {self} is not the leader; send the request to broker {leader}.";

    private async ValueTask DescribeMetadataAsync(
        DescribeQuorumResponse.PartitionData partition, CallContext call)
    {
        ((partition.ErrorCode, partition.ErrorMessage), QuorumDescription? quorum) =
            await admin.DescribeQuorumAsync(call, partition.PartitionIndex);
        if (quorum is null)
            return;

        partition.LeaderId = quorum.Leadership.Leader;
        partition.LeaderEpoch = (int)quorum.Leadership.Term;
        partition.HighWatermark = quorum.Applied;
        foreach (BrokerId broker in quorum.Diverged)
            partition.Diverged.Add(broker);
        foreach (QuorumMember member in quorum.Members)
        {
            if (member.IsListed)
                Fill(partition.CurrentVoters.Add(), member);
            else
                Fill(partition.Observers.Add(), member);
        }
    }

    private static void Fill(DescribeQuorumResponse.VoterState state, QuorumMember member)
    {
        state.ReplicaId = member.Broker;
        state.ReplicaDirectoryId = member.Incarnation.Value;
        state.LogEndOffset = member.Votes ? member.LogEnd : -1;
    }

    private static void Fill(DescribeQuorumResponse.ObserverState state, QuorumMember member)
    {
        state.ReplicaId = member.Broker;
        state.ReplicaDirectoryId = member.Incarnation.Value;
        state.LogEndOffset = member.LogEnd;
    }
}
