using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Model.Balancing;
using Broker.Protocol.Admin.Draining;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Starts, cancels and describes drains, which the metadata leader carries out. Thread-safe.</summary>
internal sealed class BrokerDrains(
    IClusterView cluster,
    ControllerClient controller,
    IBrokerProbe probe,
    IMetadataVoters? voters,
    LiveOptions options,
    Authorizer authorizer,
    AuditLog audit)
{
    public async Task<DrainResponse> StartAsync(CallContext call, DrainRequest request)
    {
        // The same permissions as for setting the mark and requesting each reassignment.
        Require(call, AclOperation.AlterConfigs);
        if (DrainMoves.AreNeeded(await cluster.CatchUpAsync(call), request.Broker))
            Require(call, AclOperation.Alter);

        ChangeResult result = await controller.StartDrainAsync(request.Broker, call.Timeout, AuditLog.Uncancelled);

        // The leader's refusal may name any topic.
        if (result.Cause?.Reason == RefusalReason.NoRoom && !cluster.Image.Topics.Keys.All(name => CanSee(call, name)))
        {
            string? cause = Explain(call, (await PlanAsync(call, cluster.Image, request.Broker)).NoDestination);
            result = result with { Message = cause ?? "No other broker can take its replicas: start one first." };
        }

        Finish(call, DrainOperations.Start.Name, request.Broker, result);
        return new DrainResponse(IsDraining: true);
    }

    public async Task<DrainResponse> CancelAsync(CallContext call, DrainRequest request)
    {
        Require(call, AclOperation.AlterConfigs);
        ChangeResult result = await controller.AlterBrokerConfigsAsync(
            new(request.Broker, ReplacesAll: false, [], IsDraining: false), false, call.Timeout, AuditLog.Uncancelled);
        Finish(call, DrainOperations.Cancel.Name, request.Broker, result);
        return new DrainResponse(IsDraining: false);
    }

    /// <summary>A broker that is not registered has no replicas left.</summary>
    public async Task<DrainStatus> DescribeAsync(CallContext call, DrainRequest request)
    {
        Require(call, AclOperation.Describe);
        (BrokerId broker, ClusterImage image) = (request.Broker, await cluster.CatchUpAsync(call));
        DrainMoves moves = await PlanAsync(call, image, broker);
        PlannedMove[] all = [.. moves.Ready, .. moves.Waiting];
        DrainMove[] visible = [.. all.Where(move => CanSee(call, move.Partition.Topic))
            .Select(move => new DrainMove(move.Partition.Topic, move.Partition.Partition, move.To))
            .OrderBy(move => move.Topic, StringComparer.Ordinal).ThenBy(move => move.Partition)];
        return new DrainStatus(
            image.IsDrainStarted(broker),
            cluster.IsAlive(broker),
            voters?.Voters.Contains(broker) == true,
            DrainMoves.ReplicasOn(image, broker).Count(),
            visible,
            all.Length - visible.Length,
            Explain(call, moves.NoDestination),
            Explain(call, moves.NoMajority));
    }

    // A broker that misses one survey still counts as a destination, because an obstacle ends the client's wait.
    private async Task<DrainMoves> PlanAsync(CallContext call, ClusterImage image, BrokerId broker)
    {
        if (!DrainMoves.AreNeeded(image, broker))
            return DrainMoves.None;

        DiskSurvey disks = await probe.AskDisksAsync(image.Brokers.Keys.Where(image.IsAlive), call.Cancellation);
        return DrainMoves.Make(image, broker, disks.Reports, options.At(image).Balancer.Limits, avoided: []);
    }

    private string? Explain(CallContext call, DrainObstacle? obstacle) =>
        obstacle?.Describe(withName: CanSee(call, obstacle.Partition.Topic));

    private bool CanSee(CallContext call, string topic) => authorizer.CanSeeTopic(call, topic);

    private void Require(CallContext call, AclOperation operation) =>
        AdminException.ThrowIfFailed(authorizer.Denial(call, operation, Resource.Cluster));

    private void Finish(CallContext call, string action, BrokerId broker, ChangeResult result)
    {
        audit.Changed(call, action, Resource.Cluster, result.Code, $"broker={broker}");
        AdminException.ThrowIfFailed(result);
    }
}
