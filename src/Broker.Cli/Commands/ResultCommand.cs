using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands;

/// <summary>A command that calls a cluster and returns a result. It has the option <c>--format</c>.</summary>
internal abstract class ResultCommand : ClientCommand
{
    protected ResultCommand(string name, string description)
        : base(name, description) => Options.Add(CommonOptions.Format());

    /// <returns>Null if nothing is left to print, as after a dry run.</returns>
    protected abstract Task<Result?> ExecuteAsync(BrokerClient client, ParseResult parsed, CancellationToken token);

    protected sealed override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        if (await ExecuteAsync(client, parsed, token) is { } result)
            parsed.Print(result);
    }
}
