using Broker.Chaos.Clients;
using Broker.Client;
using Broker.Interop.Tests.Clients;
using Confluent.Kafka;

namespace Broker.Interop.Tests.Links;

/// <summary>Waits for a state of a cluster whose requests may fail meanwhile.</summary>
internal static class Outcome
{
    /// <summary>Twice the promised 30 s, so that a busy machine does not fail a test.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static bool IsClientError(Exception error) => error is RequestException or UnreachableException
        or InDoubtException or RefusedException or KafkaException or StockClientException;

    /// <param name="what">The expected state.</param>
    /// <param name="findObstacle">Returns what is still missing, or null.</param>
    /// <exception cref="TimeoutException">Names the state and the last obstacle.</exception>
    public static async Task UntilAsync(string what, Func<Task<string?>> findObstacle)
    {
        string? obstacle = null;
        try
        {
            await Deadline.UntilAsync(what, Limit, async () =>
            {
                try
                {
                    obstacle = await findObstacle();
                }
                catch (Exception error) when (IsClientError(error))
                {
                    obstacle = error.Message;
                }

                await Task.Delay(obstacle is null ? TimeSpan.Zero : Pause);
                return obstacle is null;
            });
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"expected that {what}, but: {obstacle}", timeout);
        }
    }
}
