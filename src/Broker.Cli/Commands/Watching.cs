using System.CommandLine;
using Broker.Cli.Output;

namespace Broker.Cli.Commands;

/// <summary>A command's <c>--watch</c>, which repeats it every second and waits through outages.</summary>
internal sealed class Watching(string description)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Option<bool> _watch = new("--watch", "-w") { Description = description };

    private readonly Option<bool> _failFast = new("--fail-fast")
    {
        Description = "Exit with 1 when the cluster is unreachable or a request times out, instead of waiting",
    };

    public void AddTo(Command command) => command.Options.AddAll(_watch, _failFast);

    public bool IsOn(ParseResult parsed) => parsed.GetValue(_watch);

    public bool FailsFast(ParseResult parsed) => parsed.GetValue(_failFast);

    /// <param name="show">Prints the current state, and returns true if the watch is finished.</param>
    public async Task ShowAsync(Func<Task<bool>> show, ParseResult parsed, CancellationToken token)
    {
        bool isWatched = IsOn(parsed);
        for (string? reported = null; ; await Task.Delay(Pause, token))
        {
            try
            {
                if (await show() || !isWatched || StandardOutput.IsClosed)
                    return;
                reported = null;
            }
            catch (Exception e) when (isWatched && !FailsFast(parsed) && Waiting.IsOutage(e)
                && !StandardOutput.IsClosed)
            {
                if (e.Message != reported)
                    Console.Error.WriteLine($"waiting for the cluster: {reported = e.Message} (--fail-fast exits)");
            }
        }
    }
}
