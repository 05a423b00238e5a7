using Broker.Client.Consuming;
using Broker.Client.Telemetry;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Membership;

/// <summary>Applies assignment changes, one at a time: waits for the loop body, runs callbacks and commits.</summary>
internal sealed class Rebalancer(
    ClientOptions options,
    ConsumerOptions settings,
    ConsumerState state,
    GroupOffsets offsets,
    Func<RebalanceCallbacks?> callbacks)
{
    private readonly SemaphoreSlim _changing = new(1, 1);
    private readonly ILogger _log = options.CreateLogger();
    private volatile bool _isClosing;

    public bool IsClosing => _isClosing;

    /// <summary>Removed partitions are revoked, or lost if the consumer is no longer a member. Never throws.</summary>
    public async Task ChangeToAsync(IReadOnlyCollection<TopicPartition> target)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        try
        {
            TopicPartition[] owned = state.Partitions();
            TopicPartition[] removed = [.. owned.Except(target)], added = [.. target.Except(owned)];
            if (removed.Length > 0 || (added.Length > 0 && callbacks()?.OnAssigned is not null))
            {
                state.Update(() => state.IsRebalancing = true);
                await state.WaitUntilAsync(() => !state.IsProcessing || _isClosing, default).ConfigureAwait(false);
            }

            if (removed.Length > 0)
            {
                // After a failed callback, the stored offsets may cover work that it should have saved.
                if (offsets.Generation is null)
                    await NotifyAsync("lost", callbacks()?.OnLost, removed).ConfigureAwait(false);
                else if (await NotifyRevokedAsync(removed).ConfigureAwait(false))
                    await offsets.FinalCommitAsync().ConfigureAwait(false);
                state.Assign([.. owned.Except(removed)]);
            }

            if (added.Length > 0 && !_isClosing && offsets.Generation is not null)
            {
                state.Assign(target);
                await NotifyAsync("assigned", callbacks()?.OnAssigned, added).ConfigureAwait(false);
            }
        }
        finally
        {
            state.Update(() => state.IsRebalancing = false);
            _changing.Release();
        }
    }

    /// <summary>Revokes everything for good. It does not wait for the loop body, which may be the caller.</summary>
    public Task CloseAsync()
    {
        state.Update(() => _isClosing = true);
        return ChangeToAsync([]);
    }

    // Async, so that the flag does not flow back to the caller.
    private async Task<bool> NotifyRevokedAsync(TopicPartition[] partitions)
    {
        state.InRevokeCallback.Value = true;
        return await NotifyAsync("revoked", callbacks()?.OnRevoked, partitions).ConfigureAwait(false);
    }

    private async Task<bool> NotifyAsync(
        string change,
        Func<IReadOnlyList<TopicPartition>, CancellationToken, Task>? callback,
        TopicPartition[] partitions)
    {
        _log.Rebalanced(offsets.GroupId, change, partitions);
        ClientMetrics.Rebalanced(offsets.GroupId, change, partitions.Length);
        try
        {
            // On another thread, so that a callback that blocks does not stop heartbeats.
            using CancellationTokenSource timeout = new(settings.MaxProcessingTime, options.Clock);
            if (callback is not null)
                await Task.Run(() => callback(partitions, timeout.Token)).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            _log.GroupStepFailed(offsets.GroupId, $"the callback for {change} partitions", e.Message);
            state.Update(() => state.Error ??= e);
            return false;
        }
    }
}
