using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Client.EntityFrameworkCore.Relay;

/// <summary>While it holds the lease: reads a batch, commits it to the cluster, and only then deletes it.</summary>
internal sealed class OutboxRelay(
    Database database,
    OutboxState state,
    BrokerClient client,
    ProducerOptions producer,
    TimeProvider clock,
    ILogger logger) : BackgroundService
{
    private const string Publishing = "publishing";

    /// <summary>How long a shutdown waits for the batch in flight, which would otherwise be published twice.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How long the start waits for the database and the cluster, without which it must succeed too.</summary>
    private static readonly TimeSpan StartupWait = TimeSpan.FromSeconds(10);

    private readonly OutboxOptions _options = state.Options;
    private readonly OutboxTable _table = new(database, state.Options);
    private readonly RelayLease _lease = new(database, state.Options.LeaseDuration, clock);
    private readonly BatchPublisher _publisher = new(client, producer, clock);
    private readonly RelayId _id = new(client, state.Options.TransactionalId);
    private int _batchLimit = state.Options.MaxBatchRecords;

    /// <summary>Published rows. If deleting them fails, only the deletion is retried.</summary>
    private List<long> _published = [];

    /// <summary>Set after repeated failures: another instance may be able to reach the cluster.</summary>
    private volatile bool _shouldYield;

    public override async Task StartAsync(CancellationToken token)
    {
        await database.RequireAsync<OutboxRecord>(nameof(BrokerTables.AddOutbox)).ConfigureAwait(false);
        await _table.RequireSuitableModelAsync().ConfigureAwait(false);
        if (_options.Relay)
            await RequirePermissionAsync(token).ConfigureAwait(false);
        await base.StartAsync(token).ConfigureAwait(false);
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        using CancellationTokenSource abort = new(Timeout.InfiniteTimeSpan, clock);
        using CancellationTokenRegistration draining = stopping.Register(() => abort.CancelAfter(DrainTimeout));
        await Task.WhenAll(MonitorAsync(stopping, abort.Token), RelayAsync(stopping, abort.Token))
            .ConfigureAwait(false);
        if (_lease.IsHeld)
            await TryAsync("releasing the lease", _lease.ReleaseAsync, abort.Token).ConfigureAwait(false);
    }

    private async Task RequirePermissionAsync(CancellationToken token)
    {
        using CancellationTokenSource timeout = new(StartupWait, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timeout.Token);
        try
        {
            // An ACL may name the exact id, but only once the database has one.
            Guid outbox = await _lease.FindOutboxIdAsync(either.Token).ConfigureAwait(false) ?? Guid.NewGuid();
            await _id.GetAsync(outbox, either.Token).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TransactionalIdAuthorizationFailed)
        {
            throw new InvalidOperationException($"outbox of {database.Name}: {e.Message}", e);
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            OutboxLog.Failed(logger, database.Name, "checking the permissions", e);
        }
    }

    private async Task MonitorAsync(CancellationToken stopping, CancellationToken abort)
    {
        while (!stopping.IsCancellationRequested)
        {
            bool wasActive = _lease.IsHeld;
            await TryAsync("database access", RefreshAsync, abort).ConfigureAwait(false);
            if (_lease.IsHeld != wasActive)
            {
                OutboxLog.RoleChanged(logger, database.Name, wasActive ? "standby" : "active");
                state.Wake();
            }

            await Task.Delay(_options.LeaseDuration / 5, clock, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RefreshAsync(CancellationToken token)
    {
        if (Interlocked.Exchange(ref _shouldYield, false))
        {
            await _lease.ReleaseAsync(token).ConfigureAwait(false);
        }
        else if (_options.Relay)
        {
            await _lease.RenewAsync(token).ConfigureAwait(false);
            if (!_lease.IsHeld)
            {
                // The active instance reports these.
                state.Failures.TryRemove(Publishing, out _);
                state.Blocked.Clear();
            }
        }

        state.Measured(await _table.MeasureAsync(token).ConfigureAwait(false));
    }

    private async Task RelayAsync(CancellationToken stopping, CancellationToken abort)
    {
        int failures = 0;
        bool isIdle;
        while (!stopping.IsCancellationRequested)
        {
            Task woken = state.NextWake();
            isIdle = true;
            if (!_lease.IsHeld)
            {
                await CloseAsync().ConfigureAwait(false);
            }
            else if (await TryAsync(Publishing, RoundAsync, abort).ConfigureAwait(false))
            {
                failures = 0;
            }
            else
            {
                _shouldYield = ++failures > 1;
                await CloseAsync().ConfigureAwait(false);
                await Task.Delay(BlockedRecords.Backoff(Math.Min(failures, 5)), clock, stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            if (isIdle)
            {
                await woken.WaitAsync(_options.PollInterval, clock, stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await CloseAsync().ConfigureAwait(false);

        Task CloseAsync() => TryAsync("closing", token => _publisher.CloseAsync().AsTask().WaitAsync(token), abort);

        async Task RoundAsync(CancellationToken token)
        {
            await DeletePublishedAsync(token).ConfigureAwait(false);
            RecordScope? due = state.Blocked.NextDue();
            if (due is not null)
                await PublishAsync(due, token).ConfigureAwait(false);
            isIdle = !await PublishAsync(null, token).ConfigureAwait(false) && due is null;
        }
    }

    /// <summary>Tries the next batch, or the first record of a blocked scope. False if there was none.</summary>
    private async Task<bool> PublishAsync(RecordScope? retried, CancellationToken token)
    {
        await OpenAsync(token).ConfigureAwait(false);
        List<OutboxRecord> batch = retried is null
            ? await _table.ReadAsync(_batchLimit, state.Blocked.Scopes, token).ConfigureAwait(false)
            : await _table.ReadFirstAsync(retried, token).ConfigureAwait(false);
        if (batch.Count > 0 && await _publisher.PublishAsync(batch, token).ConfigureAwait(false) is { } rejection)
        {
            // A broker rejects whole batches, so halving finds the record that is at fault.
            if (rejection.ConcernsContent && batch.Count > 1)
                _batchLimit = batch.Count / 2;
            else
                OutboxLog.Blocked(logger, database.Name, state.Blocked.Add(rejection, retried));
            await _publisher.CloseAsync().AsTask().WaitAsync(token).ConfigureAwait(false);
            return true;
        }

        if (retried is not null)
            state.Blocked.Remove(retried);
        else
            _batchLimit = (int)Math.Min(_options.MaxBatchRecords, _batchLimit + 1L + (_batchLimit / 4));
        state.Published(batch.Count);
        _published = batch.ConvertAll(row => row.Id);
        await DeletePublishedAsync(token).ConfigureAwait(false);
        return batch.Count > 0;
    }

    private async Task OpenAsync(CancellationToken token)
    {
        try
        {
            string id = await _id.GetAsync(_lease.OutboxId, token).ConfigureAwait(false);
            await _publisher.OpenAsync(id, token).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TransactionalIdAuthorizationFailed)
        {
            _id.Forget();
            throw;
        }
    }

    private async Task DeletePublishedAsync(CancellationToken token)
    {
        if (_published.Count > 0)
            await _table.DeleteAsync(_published, token).ConfigureAwait(false);
        _published = [];
    }

    /// <summary>Reports a failure in the log and the health check, instead of stopping the host.</summary>
    private async Task<bool> TryAsync(string name, Func<CancellationToken, Task> operation, CancellationToken token)
    {
        try
        {
            await operation(token).ConfigureAwait(false);
            state.Failures.TryRemove(name, out _);
            return true;
        }
        catch (Exception e)
        {
            string cause = e.GetBaseException().Message;
            if (state.Failures.GetValueOrDefault(name) != cause)
                OutboxLog.Failed(logger, database.Name, name, e);
            state.Failures[name] = cause;
            return false;
        }
    }
}
