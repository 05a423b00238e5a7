using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Controller.Balancing;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Admin;

/// <summary>Controls where replicas are: by reassignment, and through the balancer. Thread-safe.</summary>
internal sealed class PlacementAdmin(ReassignmentService reassignments, BalancerService balancer, ConfigAdmin configs)
{
    /// <param name="replicas">Null cancels the partition's reassignment.</param>
    public Task ReassignAsync(CallContext call, string topic, int partition, ImmutableArray<BrokerId>? replicas) =>
        AlterAsync(call, [new(topic, partition, replicas)]);

    public async Task<List<(TopicImage Topic, int[] Partitions)>> ListReassignmentsAsync(CallContext call)
    {
        var (error, moving) = await reassignments.ListAsync(call with { Timeout = TopicAdmin.Timeout }, null);
        AdminException.ThrowIfFailed(error);
        return moving;
    }

    public async Task<BalancerReport> DescribeBalancerAsync(CallContext call, bool isPreview)
    {
        await CatchUpAsync(call);
        var (error, report) = await balancer.DescribeAsync(call with { Timeout = TopicAdmin.Timeout }, isPreview);
        AdminException.ThrowIfFailed(error);
        return report!;
    }

    public Task EnableBalancerAsync(CallContext call, bool isEnabled) =>
        SetAsync(call, "", BalancerSettings.EnableKey, isEnabled ? "true" : "false");

    public Task PauseBalancerAsync(CallContext call, bool isPaused) =>
        SetAsync(call, "", BalancerSettings.PausedKey, isPaused ? "true" : "false");

    /// <summary>Also works while the broker is down.</summary>
    public Task SetMaintenanceAsync(CallContext call, BrokerId broker, bool isOn) =>
        SetAsync(call, $"{broker}", ClusterImage.MaintenanceConfig, isOn ? "true" : null);

    /// <summary>Lets the balancer move the topic's manually placed partitions.</summary>
    public async Task UnpinAsync(CallContext call, string topic)
    {
        await CatchUpAsync(call);
        IEnumerable<int> pinned = balancer.Pinned(call).Where(p => p.Topic == topic).SelectMany(p => p.Partitions);
        await AlterAsync(call, [.. pinned.Select(p => new ReassignmentWish(topic, p, []) { Pin = PinChange.Unpin })]);
    }

    /// <summary>An empty listing authorizes the caller, and waits for all committed metadata.</summary>
    private async Task CatchUpAsync(CallContext call) => AdminException.ThrowIfFailed(
        (await reassignments.ListAsync(call with { Timeout = TopicAdmin.Timeout }, [])).Error);

    private Task SetAsync(CallContext call, string broker, string key, string? value) =>
        configs.AlterLocallyAsync(call, ConfigResource.Broker, broker, new() { [key] = value });

    private async Task AlterAsync(CallContext call, ReassignmentWish[] targets)
    {
        var (error, results) = await reassignments.AlterAsync(
            call with { Timeout = TopicAdmin.Timeout }, targets, allowFactorChange: true);
        AdminException.ThrowIfFailed(error);
        foreach ((ReassignmentWish target, ChangeResult result) in targets.Zip(results))
            AdminException.ThrowIfFailed($"{target.Topic}-{target.Partition}", result);
    }
}
