using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Voters;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster voters add ID</c> and <c>broker cluster voters remove ID</c></summary>
internal sealed class ChangeVoterCommand : ResultCommand
{
    private readonly Func<QuorumClient, BrokerId, CancellationToken, Task> _change;
    private readonly Argument<int> _broker = VotersCommand.Broker("id", "The broker id");

    public ChangeVoterCommand(
        string name, string description, Func<QuorumClient, BrokerId, CancellationToken, Task> change)
        : base(name, description)
    {
        _change = change;
        Arguments.Add(_broker);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        BrokerId broker = new(parsed.GetRequiredValue(_broker));
        if (await StopsAtAsync(
            $"{Name} voter {broker}",
            check => Name == "add" ? check.ChangeVotersAsync(broker, null) : check.ChangeVotersAsync(null, broker)))
        {
            return null;
        }

        await _change(client.Quorum, broker, token);
        return await VoterTable.DescribeAsync(client, token);
    }
}
