using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Messages;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller;

/// <summary>
/// Routes requests to the metadata leader, local or remote, and retries at the next leader during a failover. Retries
/// are safe: handling a request a second time changes nothing.
/// </summary>
internal sealed class ControllerRoute(
    BrokerId self,
    MetadataWatch watch,
    ControllerService service,
    IPeerSender peers,
    ControllerTimings timings,
    TimeProvider time,
    ILogger logger)
{
    public static readonly PeerCall<ControllerRequest, ControllerReply> Call = new(
        PeerMethods.Controller,
        PeerCodec.Json(ControllerJson.Default.ControllerRequest),
        PeerCodec.Json(ControllerJson.Default.ControllerReply));

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Returns null if no leader responded within <paramref name="patience"/>. Otherwise waits, within the same
    /// timeout, until this broker's image includes the change.
    /// </summary>
    public async Task<ControllerReply?> AskAsync(
        ControllerRequest request, TimeSpan patience, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        BrokerId failed = BrokerId.None;
        while (true)
        {
            MetadataLeadership leadership = watch.Leadership;
            if (leadership.Leader != BrokerId.None)
            {
                ControllerReply? reply = await CallAsync(leadership, request, cancellation);
                if (reply is not null and not { Status: ControllerStatus.NotLeader or ControllerStatus.Unknown })
                {
                    await watch.UntilAppliedAsync(reply.Index, Left(began, patience), cancellation);
                    return reply;
                }

                if (reply is null or { Status: ControllerStatus.Unknown })
                    request = request.Again();
                if (reply is null && leadership.Leader != failed)
                {
                    failed = leadership.Leader;
                    ControllerLog.CallFailed(logger, failed, request.GetType().Name);
                }
            }

            if (Left(began, patience) <= TimeSpan.Zero)
                return null;

            // Retry the same leader after a pause: it may be newly elected, or the peer session may be reconnecting.
            await watch.UntilLedAsync(leadership, Min(Pause, Left(began, patience)), cancellation);
        }
    }

    /// <summary>
    /// A paused or unreachable leader never responds, so the call is abandoned when the leadership changes.
    /// </summary>
    private async ValueTask<ControllerReply?> CallAsync(
        MetadataLeadership leadership, ControllerRequest request, CancellationToken cancellation)
    {
        if (leadership.Leader == self)
            return await service.HandleAsync(request, cancellation);

        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<ControllerReply?> call = CallAsync(leadership.Leader, request, over.Token);
        Task next = watch.UntilLedAsync(leadership, TimeoutOf(request), over.Token);
        bool isAnswered = await Waiting.FirstAsync(call, next) == call;
        over.Cancel();
        return isAnswered ? await call : null;
    }

    private async Task<ControllerReply?> CallAsync(
        BrokerId leader, ControllerRequest request, CancellationToken cancellation)
    {
        TimeSpan timeout = request is BrokerHeartbeat ? timings.HeartbeatCall : TimeoutOf(request);
        return (await peers.SendAsync(leader, Call, request, timeout, cancellation)).Value;
    }

    private TimeSpan TimeoutOf(ControllerRequest request) =>
        request is AllocateProducerIds ? timings.AllocationCall : timings.Call;

    private TimeSpan Left(long began, TimeSpan patience) => patience - time.GetElapsedTime(began);

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ControllerRequest))]
[JsonSerializable(typeof(ControllerReply))]
internal sealed partial class ControllerJson : JsonSerializerContext;
