using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Cli.Commands;

/// <summary>Shows something again every second, and waits while the cluster is unreachable.</summary>
internal static class Watching
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Option<bool> Option(string description) => new("--watch", "-w") { Description = description };

    /// <param name="show">True: what was watched for has come.</param>
    /// <param name="isWatched">False: once is enough.</param>
    public static async Task ShowAsync(Func<Task<bool>> show, bool isWatched, CancellationToken token)
    {
        for (string? reported = null; ; await Task.Delay(Pause, token))
        {
            try
            {
                if (await show() || !isWatched || StandardOutput.IsClosed)
                    return;
                reported = null;
            }
            catch (Exception e) when (isWatched && IsOutage(e) && !StandardOutput.IsClosed)
            {
                if (e.Message != reported)
                    Console.Error.WriteLine($"waiting for the cluster: {reported = e.Message}");
            }
        }
    }

    private static bool IsOutage(Exception e) => e is UnreachableException or RequestException
    {
        Code: ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.NetworkException
            or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator,
    };
}
