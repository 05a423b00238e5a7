using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Balancing;
using Broker.Server.Security;
using Broker.Server.Services;
using Request = Broker.Protocol.Messages.ListPartitionReassignmentsRequest;
using Response = Broker.Protocol.Messages.ListPartitionReassignmentsResponse;

namespace Broker.Server.Handlers;

/// <summary>Fills the tagged fields of ListPartitionReassignments that describe the balancer.</summary>
internal sealed class BalancerFields(BalancerService balancer, IClusterView cluster)
{
    /// <summary>Call after the request itself was authorized.</summary>
    public async Task FillAsync(Request request, Response response, CallContext call)
    {
        if (request.IncludePins)
        {
            ClusterImage image = cluster.Image;
            response.DiskThreshold = balancer.DiskThreshold;
            response.InMaintenance.AddRange(image.Brokers.Keys.Where(image.IsInMaintenance));
            foreach ((string topic, int[] partitions) in balancer.Pinned(call))
            {
                Response.PinnedTopic entry = response.Pinned.Add();
                entry.Name = topic;
                entry.PartitionIndexes.AddRange(partitions);
            }

            foreach ((string topic, IReadOnlyList<string> racks) in balancer.ListLeaderRacks(call))
            {
                Response.TopicLeaderRacks entry = response.LeaderRacks.Add();
                entry.Name = topic;
                entry.Racks.AddRange(racks);
            }

            foreach ((BrokerId broker, (int total, int hidden)) in balancer.CountReplicas(call))
                response.ReplicaCounts.Add(new() { BrokerId = broker, Total = total, Hidden = hidden });
        }

        if (!request.IncludeBalancer)
            return;
        ((response.ErrorCode, response.ErrorMessage), BalancerReport? report) =
            await balancer.DescribeAsync(call, request.PreviewBalancer);
        if (report is not null)
            response.Balancer = Encode(report, cluster.Image);
    }

    private static Response.BalancerReport Encode(BalancerReport report, ClusterImage image)
    {
        Response.BalancerReport encoded = new()
        {
            State = report.State.ToString(),
            Message = report.Message,
            PlannedMoves = report.PlannedMoves,
            PlannedBytes = report.PlannedBytes,
            PinnedPartitions = report.PinnedPartitions,
        };
        foreach (BrokerLoadReport load in report.Brokers)
        {
            Response.BalancerBroker entry = encoded.Brokers.Add();
            (entry.BrokerId, entry.Rack) = (load.Broker, image.Brokers.GetValueOrDefault(load.Broker)?.Rack);
            (entry.IsAlive, entry.IsDraining) = (image.IsAlive(load.Broker), image.IsDraining(load.Broker));
            entry.IsInMaintenance = image.IsInMaintenance(load.Broker);
            (entry.Replicas, entry.Leaders, entry.Bytes) = (load.Replicas, load.Leaders, load.Bytes);
            (entry.BytesPerSecond, entry.DiskUsed) = (load.BytesPerSecond, load.DiskUsed);
        }

        MoveReport[][] stages = [report.Running, report.Planned, report.Recent];
        for (sbyte stage = 0; stage < stages.Length; stage++)
        {
            foreach (MoveReport move in stages[stage])
            {
                Response.BalancerMove entry = encoded.Moves.Add();
                (entry.Stage, entry.Topic, entry.Partition) = (stage, move.Topic, move.Partition);
                (entry.Bytes, entry.Reason, entry.Explanation) = (move.Bytes, move.Reason, move.Explanation);
                entry.From.AddRange(move.From);
                entry.To.AddRange(move.To);
            }
        }

        return encoded;
    }
}
