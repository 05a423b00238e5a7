using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands;

/// <summary>
/// A command that shows how something is: once, or, to be watched, again every second until there is nothing more to
/// wait for.
/// </summary>
internal abstract class WatchableCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Watching _watch;

    /// <param name="until">How the watch ends, in words: <c>until nothing moves</c>.</param>
    protected WatchableCommand(string name, string description, string until)
        : base(name, description)
    {
        _watch = AddWatch($"Refresh every second, {until}");
        Options.Add(_format);
    }

    protected bool IsWatched(ParseResult parsed) => _watch.IsOn(parsed);

    /// <summary>True: what was watched for has come.</summary>
    protected abstract Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token);

    protected sealed override Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token) =>
        _watch.ShowAsync(() => ShowAsync(client, parsed, parsed.GetValue(_format), token), parsed, token);
}
