using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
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
        if (!await cluster.BarrierAsync(BarrierTimeout, call.Cancellation))
            AdminException.ThrowIfFailed(RefusalCode.Of(ControllerFault.NoController, null));
        ClusterImage image = cluster.Image;
        if (FeatureLevelPlanner.Require(image, ImageLease.Call.RequiredLevel, "Confirming a change") is { } tooOld)
            throw new AdminException(ErrorCode.UnsupportedVersion, tooOld.Message);

        BrokerId[] brokers =
            Array.FindAll(await lease.AwaitPeersAsync(image.Index, call.Cancellation), image.Brokers.ContainsKey);
        BrokerId[] older =
            Array.FindAll(brokers, each => image.Brokers[each].Details.NewestLevel < FeatureLevel.PausedDeletion);
        return new(brokers, brokers is [] ? null : Describe(brokers, older));
    }

    /// <param name="older">Those of the brokers that keep deleting.</param>
    public static string Describe(BrokerId[] brokers, BrokerId[] older)
    {
        string text = brokers is [_]
            ? $"{Name(brokers)} has not confirmed the change. It is down, stalled or cut off, and applies the change "
                + "when it returns."
            : $"{Name(brokers)} have not confirmed the change. They are down, stalled or cut off, and apply it when "
                + "they return.";
        if (brokers.Except(older).ToArray() is [_, ..] pausing)
        {
            string subject = older is not [] ? Name(pausing) : pausing is [_] ? "it" : "they";
            text += $" Until then {subject} will delete nothing by the old rules.";
        }

        return older is []
            ? text
            : $"{text} The older release on {Name(older)} keeps deleting by the old rules while it runs; stop or "
                + "reconnect it.";
    }

    private static string Name(BrokerId[] brokers) =>
        $"{(brokers is [_] ? "broker" : "brokers")} {string.Join(", ", brokers)}";
}
