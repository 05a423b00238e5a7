using Broker.Protocol;

namespace Broker.Client;

/// <summary>
/// Reports what a client is waiting for to <see cref="ClientOptions.OnWait"/>: at each retry, and every second while a
/// response is missing. The observer decides which waits last long enough to matter.
/// </summary>
internal static class Waits
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <param name="awaited">Completes "waiting for".</param>
    public static void ReportWait(this ClientOptions options, string awaited, string? cause = null) =>
        options.OnWait?.Invoke(cause is null ? awaited : $"{awaited}: {cause}");

    public static void ReportWait(this ClientOptions options, string awaited, ErrorCode cause) =>
        options.ReportWait(awaited, ErrorText.MessageFor(cause));

    /// <summary>Reports until the task ends or the token is cancelled. It never fails.</summary>
    public static async Task ReportWhileAsync(
        this ClientOptions options, Task pending, string awaited, CancellationToken token)
    {
        while (true)
        {
            await pending.WaitAsync(Interval, options.Clock, token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (pending.IsCompleted || token.IsCancellationRequested)
                return;
            options.ReportWait(awaited);
        }
    }
}
