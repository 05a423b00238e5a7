using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Health;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Checks;

/// <summary>
/// Finds the brokers that may lack a committed change. It needs no ACL, because every client may list the brokers.
/// Thread-safe.
/// </summary>
internal sealed class ConfirmationCheck(IClusterView cluster, ImageLease lease)
{
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(5);

    public async Task<UnconfirmedBrokers> RunAsync(CallContext call, HealthRequest request)
    {
        ClusterImage image = await cluster.CatchUpAsync(call with { Timeout = BarrierTimeout });
        BrokerId[] brokers =
            Array.FindAll(await lease.AwaitPeersAsync(image.Index, call.Cancellation), image.Brokers.ContainsKey);
        return new(brokers, brokers is [] ? null : Describe(brokers));
    }

    public static string Describe(BrokerId[] brokers) => brokers is [var only]
        ? $"broker {only} has not confirmed the change. It is down, stalled or cut off, and applies the change when it "
            + "returns. Until then it will delete nothing by the old rules."
        : $"brokers {string.Join(", ", brokers)} have not confirmed the change. They are down, stalled or cut off, and "
            + "apply it when they return. Until then they will delete nothing by the old rules.";
}
