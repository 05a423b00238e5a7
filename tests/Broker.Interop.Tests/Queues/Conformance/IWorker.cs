using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

internal enum Outcome
{
    Accept,
    Release,
    Reject,
}

/// <param name="Text">The body, with a star if it is marked as a repeat.</param>
internal sealed record Job(string Text, Func<Outcome, Task> SettleAsync)
{
    public static Job Of(string body, bool isRepeat, Func<Outcome, Task> settle) =>
        new(body + (isRepeat ? "*" : ""), settle);
}

/// <summary>A client of one queue in one protocol. It becomes a consumer with its first receive.</summary>
internal interface IWorker : IAsyncDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <returns>False if the broker refused it.</returns>
    Task<bool> SendAsync(string body, byte priority);

    Task<Job> ReceiveAsync();
}
