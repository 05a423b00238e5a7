using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Voters;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Cluster;

/// <summary>
/// <c>broker cluster voters replace OLD NEW</c>: two changes, first the one that adds. Asked again after it broke off,
/// it does what is left.
/// </summary>
internal sealed class ReplaceVoterCommand : ResultCommand
{
    private readonly Argument<int> _old = VotersCommand.Broker("old", "The id of the voter to remove");
    private readonly Argument<int> _new = VotersCommand.Broker("new", "The id of the running broker to add");

    public ReplaceVoterCommand()
        : base("replace", "Replace a metadata voter with another broker")
    {
        Arguments.Add(_old);
        Arguments.Add(_new);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var old = new BrokerId(parsed.GetRequiredValue(_old));
        var next = new BrokerId(parsed.GetRequiredValue(_new));
        if (old == next)
        {
            throw new UsageException(
                $"broker {old} can't replace itself: if it was wiped, first remove it from the voters, then add it");
        }

        QuorumDescription quorum = await client.Quorum.DescribeAsync(token);
        if (quorum.Voters.All(voter => voter.Broker != old))
        {
            string voters = string.Join(", ", quorum.Voters.Select(voter => voter.Broker));
            throw new UsageException($"broker {old} is not a metadata voter; the voters are {voters}");
        }

        BrokerId? added = quorum.Voters.All(voter => voter.Broker != next) ? next : null;
        if (await StopsAtAsync($"replace voter {old} with {next}", check => check.ChangeVotersAsync(added, old)))
            return null;

        if (added is not null)
        {
            await client.Quorum.AddVoterAsync(next, token);
        }

        await RemoveAsync(client, old, next, token);
        return await VoterTable.DescribeAsync(client, token);
    }

    private static async Task RemoveAsync(BrokerClient client, BrokerId old, BrokerId next, CancellationToken token)
    {
        try
        {
            await client.Quorum.RemoveVoterAsync(old, token);
        }
        catch (RequestException e) when (e.Code != ErrorCode.VoterNotFound)
        {
            Console.Error.WriteLine(
                $"broker: broker {next} was added, but broker {old} is still a voter; run the command again");
            throw;
        }
    }
}
