using Broker.Client;
using Broker.Testing.Waits;

namespace Broker.Testing;

// Waiting for applications, and for time.
public sealed partial class TestCluster
{
    /// <summary>
    /// Moves the cluster's time and <see cref="Clock"/> ahead. It first waits for the work in progress. It then stops
    /// at each delayed job, retry, timer and timeout, including those that start on the way, until applications have
    /// reacted. Returns when the delays, backoffs, times to live, lock timeouts and retention that became due have
    /// taken effect. Sessions, elections and requests are not affected.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is negative, or the total exceeds 100 years.</exception>
    /// <exception cref="TimeoutException">The time has advanced, but something could not take effect.</exception>
    public Task AdvanceAsync(TimeSpan time, CancellationToken token = default)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        TestClock.Check(time);
        return RunAsync();

        async Task RunAsync()
        {
            await Time.AdvanceAsync(time, token).ConfigureAwait(false);
            await UntilAsync("the advanced time to take effect", new DueWorkCheck(this).FindObstacleAsync, token)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Waits until a consumer group has committed all records of a topic.</summary>
    /// <exception cref="TimeoutException">It still lags. The message names the partitions.</exception>
    public async Task WaitForGroupAsync(string group, string topic, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(group);
        ArgumentException.ThrowIfNullOrEmpty(topic);
        BrokerClient client = BrokerClient.Create(ClientOptions);
        await using (client.ConfigureAwait(false))
        {
            var check = new GroupCheck(this, client, group, topic);
            await UntilAsync($"group '{group}' to catch up with '{topic}'", check.FindObstacleAsync, token)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Waits until a queue or share group has no waiting, delayed or locked job.</summary>
    /// <param name="queue">Its name, also as an AMQP 0-9-1 client declared it in the default virtual host.</param>
    /// <exception cref="ArgumentException">The queue is transient.</exception>
    /// <exception cref="TimeoutException">Jobs are unfinished. The message counts them.</exception>
    public Task WaitForEmptyQueueAsync(string queue, CancellationToken token = default) =>
        WaitForEmptyQueueAsync("/", queue, token);

    /// <summary>Waits until a queue of a virtual host has no waiting, delayed or locked job.</summary>
    /// <exception cref="ArgumentException">The queue is transient.</exception>
    /// <exception cref="TimeoutException">Jobs are unfinished. The message counts them.</exception>
    public async Task WaitForEmptyQueueAsync(string virtualHost, string queue, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(virtualHost);
        ArgumentException.ThrowIfNullOrEmpty(queue);
        BrokerClient client = BrokerClient.Create(ClientOptions);
        await using (client.ConfigureAwait(false))
        {
            var check = new QueueCheck(this, client, queue, virtualHost);
            await UntilAsync($"queue '{queue}' to be empty", check.FindObstacleAsync, token).ConfigureAwait(false);
        }
    }

    /// <summary>Returns a committed record of a topic that matches, whether it is stored already or arrives.</summary>
    /// <exception cref="TimeoutException">No record matched.</exception>
    public async Task<ConsumedRecord> WaitForRecordAsync(
        string topic, Func<ConsumedRecord, bool> matches, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentNullException.ThrowIfNull(matches);
        BrokerClient client = BrokerClient.Create(ClientOptions);
        await using (client.ConfigureAwait(false))
        {
            var search = new RecordSearch(this, client, topic, matches);
            await UntilAsync($"a record in '{topic}'", search.FindObstacleAsync, token).ConfigureAwait(false);
            return search.Found!;
        }
    }

    /// <param name="findObstacle">Returns null once the wait is over.</param>
    private async Task UntilAsync(
        string subject, Func<CancellationToken, Task<string?>> findObstacle, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Options.Timeout);
        string? obstacle = "the brokers did not respond";
        try
        {
            for (int pauseMs = 5; (obstacle = await TryAsync().ConfigureAwait(false)) is not null;)
                await Task.Delay(pauseMs = Math.Min(2 * pauseMs, 100), limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !token.IsCancellationRequested)
        {
            throw new TimeoutException(
                $"Timed out after {Options.Timeout} waiting for {subject}: {obstacle?.TrimEnd('.')}. "
                + $"{Connected.Count()} of {_brokers.Count} brokers are running and connected.");
        }

        async Task<string?> TryAsync()
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            try
            {
                return await findObstacle(limit.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is RequestException or UnreachableException)
            {
                return failure.Message;
            }
        }
    }
}
