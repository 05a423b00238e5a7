using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Administers brokers, metadata voters and the feature level, on any broker. Thread-safe.</summary>
/// <param name="voters">Null if the metadata log has a fixed set of voters.</param>
internal sealed class ClusterService(
    IClusterView cluster, IController controller, IMetadataVoters? voters, Authorizer authorizer, AuditLog audit)
{
    public const string MetadataTopic = "__cluster_metadata";

    /// <summary>Voters can be added and removed only if this is true.</summary>
    public bool HasDynamicVoters => voters is not null;

    public async Task<((ErrorCode Code, string? Message) Error, QuorumDescription? Quorum)> DescribeQuorumAsync(
        CallContext call, int partition = 0)
    {
        if (authorizer.Denial(call, AclOperation.Describe, Resource.Cluster) is { } denial)
            return (denial, null);
        if (partition == 0 && voters is not null)
            return (default, await voters.DescribeAsync(call.Cancellation));

        return ((ErrorCode.UnknownTopicOrPartition,
            $"Only partition 0 of {MetadataTopic} can be described, by a broker that runs the metadata quorum."), null);
    }

    /// <summary>Null if the caller may alter the cluster.</summary>
    public (ErrorCode Code, string? Message)? AlterDenial(in CallContext call) =>
        authorizer.Denial(call, AclOperation.Alter, Resource.Cluster);

    public Task<(ErrorCode Code, string? Message)> RaiseLevelAsync(CallContext call, int level, bool validateOnly) =>
        AlterAsync(call, validateOnly ? null : "UpdateFeatures", $"level={level}", async () =>
        {
            (ControllerFault fault, Refusal? refusal) =
                await controller.RaiseFeatureLevelAsync(level, validateOnly, call.Timeout, AuditLog.Uncancelled);
            return RefusalCode.Of(fault, refusal);
        });

    public Task<(ErrorCode Code, string? Message)> UnregisterAsync(CallContext call, BrokerId broker) =>
        AlterAsync(call, "UnregisterBroker", $"broker={broker}", async () =>
        {
            if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
                return RefusalCode.Of(ControllerFault.NoController, null);
            if (voters?.Voters.Contains(broker) == true)
            {
                return (ErrorCode.InvalidRequest,
                    $"Broker {broker} is a metadata voter. Remove it with 'broker cluster voters' first.");
            }

            (ControllerFault fault, Refusal? refusal) =
                await controller.UnregisterBrokerAsync(broker, call.Timeout, AuditLog.Uncancelled);
            return RefusalCode.Of(fault, refusal);
        });

    public Task<(ErrorCode Code, string? Message)> AddVoterAsync(
        CallContext call, string? clusterId, BrokerId broker, Guid directory) =>
        AlterAsync(call, "AddVoter", $"broker={broker}", async () =>
            VoterFault.Of(cluster.Image, clusterId, broker, directory)
            ?? VoterFault.Of(await voters!.AddAsync(broker, call.Timeout, AuditLog.Uncancelled)));

    public Task<(ErrorCode Code, string? Message)> RemoveVoterAsync(
        CallContext call, string? clusterId, BrokerId broker, Guid directory) =>
        AlterAsync(call, "RemoveVoter", $"broker={broker}", async () =>
            VoterFault.Of(cluster.Image, clusterId, broker, directory)
            ?? VoterFault.Of(await voters!.RemoveAsync(broker, call.Timeout, AuditLog.Uncancelled)));

    /// <param name="action">The name in the audit log; null for a dry run.</param>
    private async Task<(ErrorCode Code, string? Message)> AlterAsync(
        CallContext call, string? action, string detail, Func<Task<(ErrorCode, string?)>> change)
    {
        (ErrorCode Code, string? Message) result = AlterDenial(call) ?? await change();
        if (action is not null)
            audit.Changed(call, action, Resource.Cluster, result.Code, detail);
        return result;
    }
}
