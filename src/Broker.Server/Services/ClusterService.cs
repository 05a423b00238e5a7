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

    public async Task<(ChangeResult Error, QuorumDescription? Quorum)> DescribeQuorumAsync(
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
    public ChangeResult? AlterDenial(in CallContext call) =>
        authorizer.Denial(call, AclOperation.Alter, Resource.Cluster);

    public Task<ChangeResult> RaiseLevelAsync(CallContext call, int level, bool validateOnly) =>
        AlterAsync(call, validateOnly ? null : "UpdateFeatures", $"level={level}", async () =>
            await controller.RaiseFeatureLevelAsync(level, validateOnly, call.Timeout, AuditLog.Uncancelled));

    public Task<ChangeResult> UnregisterAsync(CallContext call, BrokerId broker) =>
        AlterAsync(call, "UnregisterBroker", $"broker={broker}", async () =>
        {
            if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
                return ChangeResult.NoLeader;
            if (voters?.Voters.Contains(broker) == true)
            {
                return (ErrorCode.InvalidRequest,
                    $"Broker {broker} is a metadata voter. Remove it with 'broker cluster voters' first.");
            }

            return await controller.UnregisterBrokerAsync(broker, call.Timeout, AuditLog.Uncancelled);
        });

    public Task<ChangeResult> AddVoterAsync(CallContext call, string? clusterId, BrokerId broker, Guid directory) =>
        AlterAsync(call, "AddVoter", $"broker={broker}", async () =>
            VoterFault.Of(cluster.Image, clusterId, broker, directory)
            ?? VoterFault.Of(await voters!.AddAsync(broker, call.Timeout, AuditLog.Uncancelled)));

    public Task<ChangeResult> RemoveVoterAsync(CallContext call, string? clusterId, BrokerId broker, Guid directory) =>
        AlterAsync(call, "RemoveVoter", $"broker={broker}", async () =>
            VoterFault.Of(cluster.Image, clusterId, broker, directory)
            ?? VoterFault.Of(await voters!.RemoveAsync(broker, call.Timeout, AuditLog.Uncancelled)));

    /// <param name="action">The name in the audit log; null for a dry run.</param>
    private async Task<ChangeResult> AlterAsync(
        CallContext call, string? action, string detail, Func<Task<ChangeResult>> change)
    {
        ChangeResult result = AlterDenial(call) ?? await change();
        if (action is not null)
            audit.Changed(call, action, Resource.Cluster, result.Code, detail);
        return result;
    }
}
