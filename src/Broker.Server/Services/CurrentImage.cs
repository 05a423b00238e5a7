using Broker.Metadata;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services;

internal static class CurrentImage
{
    /// <summary>Waits until this broker's image has every change that was committed before the call.</summary>
    /// <exception cref="AdminException">No metadata leader responded in time.</exception>
    public static async Task<ClusterImage> CatchUpAsync(this IClusterView cluster, CallContext call) =>
        await cluster.BarrierAsync(call.Timeout, call.Cancellation)
            ? cluster.Image
            : throw new AdminException(ChangeResult.NoLeader);
}
