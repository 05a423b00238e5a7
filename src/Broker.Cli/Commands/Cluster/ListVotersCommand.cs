using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster voters list</c></summary>
internal sealed class ListVotersCommand()
    : WatchableCommand(
        "list", "List the metadata voters and observers with their log end offsets", "until interrupted")
{
    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        format.Print(await VoterTable.DescribeAsync(client, token));
        return false;
    }
}
