using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Applies the byte-rate quotas to the admin operations that read or write records.</summary>
internal static class ByteRates
{
    /// <summary>Waits until the caller is within its quota.</summary>
    /// <exception cref="AdminException">That would take longer than the call's timeout.</exception>
    public static async Task AwaitAsync(CallContext call, ICallerSession session, string quota, TimeProvider time)
    {
        TimeSpan pause = session.Charge(quota, 0);
        if (pause > call.Timeout)
        {
            throw new AdminException(
                ErrorCode.ThrottlingQuotaExceeded,
                $"{call.Principal} exceeded its {quota} quota; retry in {Math.Ceiling(pause.TotalSeconds)} s.");
        }

        await Task.Delay(pause, time, call.Cancellation);
    }
}
