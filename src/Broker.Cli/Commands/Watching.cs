using System.CommandLine;
using Broker.Cli.Output;

namespace Broker.Cli.Commands;

/// <summary>Shows something again every second.</summary>
internal static class Watching
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Option<bool> Option(string description) => new("--watch", "-w") { Description = description };

    /// <param name="show">True: what was watched for has come.</param>
    /// <param name="isWatched">False: once is enough.</param>
    public static async Task ShowAsync(Func<Task<bool>> show, bool isWatched, CancellationToken token)
    {
        while (!await show() && isWatched && !StandardOutput.IsClosed)
            await Task.Delay(Pause, token);
    }
}
