using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Simulation.Clients.Queues;

/// <summary>Keeps a share group membership, and sometimes leaves or lets its session expire.</summary>
internal sealed class QueueMember(KafkaClient client)
{
    private int _epoch;

    public IReadOnlyList<PartitionId> Assigned { get; private set; } = [];

    public async Task HeartbeatAsync()
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = QueueWorkload.Group,
            MemberId = client.Name,
            MemberEpoch = _epoch > 0 && client.Queue.Chance(0.02) ? -1 : _epoch,
            SubscribedTopicNames = _epoch == 0 ? [QueueWorkload.Topic] : null,
        };
        ShareGroupHeartbeatResponse? response = await client.SendToCoordinatorAsync(request);
        switch (response)
        {
            case { ErrorCode: ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch } or { MemberEpoch: -1 }:
                (_epoch, Assigned) = (0, []);
                break;
            case { ErrorCode: ErrorCode.None }:
                if (response.MemberEpoch < _epoch)
                    client.Complain($"the member epoch went back from {_epoch} to {response.MemberEpoch}");
                _epoch = response.MemberEpoch;
                Assigned = response.Assignment?.TopicPartitions
                    .SelectMany(topic => topic.Partitions, (topic, index) => new PartitionId(topic.TopicId, index))
                    .ToList() ?? Assigned;
                break;
            case null or { ErrorCode: ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress }:
            case { ErrorCode: ErrorCode.CoordinatorNotAvailable }:
                break;
            default:
                client.Complain($"a share group heartbeat failed with {response.ErrorCode}");
                break;
        }

        await client.PauseAsync(client.Queue.Chance(0.02) ? 1500 : 100);
    }
}
