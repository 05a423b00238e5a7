using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Replication;
using Broker.Server.Groups;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// Sends the waiting dead letters of a queue or group back. A redrive is a series of steps, each of which any broker
/// can take or repeat, because the caller holds the cursor. Thread-safe.
/// </summary>
internal sealed class Redriver(
    IRouter router, RedriveRoutes routes, TopicLetters topics, QueueLetters queues, AuditLog audit, TimeProvider time)
{
    public const int BatchRecords = 1000;

    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>Limits the batches in memory.</summary>
    private readonly Turns _batches = new(4);

    /// <summary>The consumer group and transactional id of a group's redrives.</summary>
    public static string IdOf(string group) => group + OffsetExpiry.RedriveSuffix;

    public async Task<RedriveResponse> StepAsync(CallContext call, RedriveStepRequest request)
    {
        RedriveCursor? cursor = request.Cursor is null ? null : RedriveCursor.Decode(request.Cursor);
        using ICallerSession session = router.Open(call);
        RedriveStep step = await routes.FindAsync(call, session, request, cursor);
        if (cursor is null)
        {
            cursor = step.Receives ? queues.Begin(step) : await topics.BeginAsync(step);
            if (!step.IsDryRun)
                audit.Changed(call, "StartRedrive", $"{Resource.Group(step.Group)}");
            return cursor.Continue(step);
        }

        if (await PauseAsync(step))
            return cursor.Continue(step);
        using var turn = await _batches.EnterAsync(call.Cancellation);
        return await (cursor is QueueCursor at
            ? queues.MoveAsync(step, at, request.MaxRecords)
            : topics.MoveAsync(step, (TopicCursor)cursor, request.MaxRecords));
    }

    /// <summary>Redrives one dead letter of a topic, by default only if it is waiting.</summary>
    public async Task<RedriveResponse> CopyAsync(CallContext call, RedriveRecordRequest request)
    {
        using ICallerSession session = router.Open(call);
        RedriveStep step = await routes.FindAsync(call, session, request);
        if (await PauseAsync(step))
        {
            throw new AdminException(
                ErrorCode.ThrottlingQuotaExceeded, $"{call.Principal} exceeded a byte-rate quota.");
        }

        using var turn = await _batches.EnterAsync(call.Cancellation);
        int copied = await topics.CopyAsync(step, request) ? 1 : 0;
        return new(step.Source.Name, copied, Skipped: 1 - copied, IsComplete: true);
    }

    /// <summary>Delays a caller that is over a byte-rate quota. True if it is still over it.</summary>
    private async Task<bool> PauseAsync(RedriveStep step)
    {
        TimeSpan pause = new[] { ClientQuota.ConsumerByteRate, ClientQuota.ProducerByteRate }
            .Max(quota => step.Session.Charge(quota, 0));
        await Task.Delay(pause < LongestPause ? pause : LongestPause, time, step.Call.Cancellation);
        return pause > LongestPause;
    }
}
