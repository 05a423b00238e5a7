using Broker.Model.Acls;
using Broker.Protocol;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.State;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;

namespace Broker.SchemaRegistry.Replication;

/// <summary>
/// Commits this broker's changes. It plans all waiting requests on the current state, and appends their batch only if
/// the log still ends there. Otherwise another broker has written, and it plans again. Thread-safe.
/// </summary>
internal sealed class RegistryWriter(
    ISchemaLog log, RegistryView view, Worker worker, Func<long> maxBytes, TimeProvider time, CancellationToken stop)
{
    private const int MaxBatchBytes = 512 << 10;
    private const int AttemptsBetweenPauses = 16;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly List<Write> _waiting = [];
    private bool _isRunning;
    private uint _attempts;
    private volatile string? _lastError;

    /// <summary>Read only when the registry is full, to attribute subjects to principals.</summary>
    public Func<IEnumerable<AclBinding>> Acls { get; init; } = () => [];

    /// <summary>For a caller, an action and a subject: why the subject must not lose a version, or null.</summary>
    public Func<CallContext, string, string, Task<(ErrorCode Code, string? Message)?>>? CheckRemoval { get; init; }

    /// <param name="action">The operation's name in the audit log.</param>
    /// <param name="plan">May run several times. Its token is cancelled at the timeout.</param>
    /// <exception cref="RegistryException">After a timeout, the change may still take effect.</exception>
    public async Task<T> SubmitAsync<T>(
        CallContext call, string action, Func<Draft, CancellationToken, T> plan, TimeSpan timeout)
    {
        using var expiry = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, stop);
        CancellationToken token = either.Token;
        HashSet<string> removable = [];
        try
        {
            // The check may wait for other brokers, so it runs between two attempts, where it delays no other write.
            while (true)
            {
                try
                {
                    return (T)(await Enqueue(new Write(Run, token)).WaitAsync(token))!;
                }
                catch (UncheckedRemovalException removal)
                {
                    await RequireRemovableAsync(call with { Cancellation = token }, action, removal.Subject);
                    removable.Add(removal.Subject);
                }
            }
        }
        catch (OperationCanceledException)
        {
            throw RegistryView.TimedOut("write", _lastError);
        }

        object? Run(Draft draft)
        {
            draft.MayRemoveFrom = subject => CheckRemoval is null || removable.Contains(subject);
            return plan(draft, token);
        }
    }

    private async Task RequireRemovableAsync(CallContext call, string action, string subject)
    {
        if (await CheckRemoval!(call, action, subject) is var (code, message))
        {
            throw new RegistryException(
                code == ErrorCode.PolicyViolation ? RegistryException.NotPermitted : RegistryException.StoreError,
                message!);
        }
    }

    private Task<object?> Enqueue(Write write)
    {
        lock (_gate)
        {
            _waiting.Add(write);
            if (!_isRunning)
                _ = Task.Run(RunAsync, CancellationToken.None);
            _isRunning = true;
        }

        return write.Done.Task;
    }

    private async Task RunAsync()
    {
        while (Pending() is [_, ..] writes)
        {
            try
            {
                long start = time.GetTimestamp();
                await AttemptAsync(writes);

                // A busy broker would win every race, so it leaves time for the attempts of the others.
                if (++_attempts % AttemptsBetweenPauses == 0)
                    await Task.Delay(2 * Capped(time.GetElapsedTime(start)), time, CancellationToken.None);
            }
            catch (RegistryException failure) when (failure.Code == RegistryException.TimedOut)
            {
                // Each request has its own timeout.
                _lastError = failure.Message;
            }
            catch (Exception failure)
            {
                Array.ForEach(writes, write => write.Done.TrySetException(failure));
            }
        }
    }

    private static TimeSpan Capped(TimeSpan pause) => pause < MaxPause ? pause : MaxPause;

    private Write[] Pending()
    {
        lock (_gate)
        {
            _waiting.RemoveAll(write => write.IsOver);
            _isRunning = _waiting.Count > 0;
            return [.. _waiting];
        }
    }

    private async Task AttemptAsync(Write[] writes)
    {
        RegistryState state = await view.SyncAsync(RegistryService.Timeout);
        Guid token = Guid.NewGuid();
        (List<Action> completions, (byte[], byte[]?)[] records) =
            await worker.RunAsync(() => Plan(state, writes, token), stop);
        if (records.Length > 0 && !await AppendAsync(state.Offset, records, token, writes))
            return;

        // Refusals wait too, because they may depend on an earlier change in the batch.
        _lastError = null;
        completions.ForEach(complete => complete());
    }

    private (List<Action>, (byte[], byte[]?)[]) Plan(RegistryState state, Write[] writes, Guid token)
    {
        var draft = new Draft(state, log.Cluster, log.Recoveries, time.GetUtcNow().ToUnixTimeSeconds(), maxBytes())
        {
            Principals = new(
                Acls().Where(acl => acl.ResourceName.StartsWith(AclBinding.SubjectPrefix, StringComparison.Ordinal)),
                AclResourceType.Topic),
        };
        List<Action> completions = [];
        foreach (Write write in writes.Where(each => !each.IsOver).TakeWhile(_ => draft.Bytes < MaxBatchBytes))
        {
            try
            {
                object? result = Worker.WithCompaction(() => draft.Run(write.Plan));
                completions.Add(() => write.Done.TrySetResult(result));
            }
            catch (Exception refusal)
            {
                completions.Add(() => write.Done.TrySetException(refusal));
            }
        }

        return (completions, draft.IsEmpty ? [] : draft.Encode(token));
    }

    /// <summary>Repeats the append until the batch, or another one, is committed at its offset.</summary>
    private async Task<bool> AppendAsync(long offset, (byte[], byte[]?)[] records, Guid token, Write[] writes)
    {
        RegistryView.WatchedBatch batch = view.Watch(token);
        for (int attempt = 0; !Array.TrueForAll(writes, write => write.IsOver); attempt++)
        {
            RouteError? error = await log.AppendAsync(offset, records).WaitAsync(stop);
            if (error is null)
            {
                // Before the cluster's first change, the sync found an empty log and did not start to follow it.
                view.StartFollowing();
                return true;
            }

            _lastError = error.Code == ErrorCode.OffsetOutOfRange ? null : error.Message;
            if ((await view.SyncAsync(RegistryService.Timeout)).Offset > offset)
                return batch.IsCommitted;
            await Task.Delay(Capped(TimeSpan.FromMilliseconds(1 << Math.Min(attempt, 10))), time, stop);
        }

        return false;
    }

    private sealed record Write(Func<Draft, object?> Plan, CancellationToken Expiry)
    {
        public TaskCompletionSource<object?> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsOver => Done.Task.IsCompleted || Expiry.IsCancellationRequested;
    }
}
