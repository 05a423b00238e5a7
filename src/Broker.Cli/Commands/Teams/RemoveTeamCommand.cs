using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Teams;

/// <summary><c>broker team remove</c></summary>
internal sealed class RemoveTeamCommand : ResultCommand
{
    private readonly Argument<string> _prefix = TeamCommand.Prefix();

    public RemoveTeamCommand()
        : base("remove", "Remove all limits of a team, and keep its topics")
    {
        Arguments.Add(_prefix);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string prefix = parsed.GetRequiredValue(_prefix);
        if (await StopsAtAsync($"remove the limits of team '{prefix}'", ValidateAsync))
            return null;

        bool existed = await client.Teams.RemoveAsync(prefix, token);
        return new(
            new JsonObject { ["prefix"] = prefix, ["removed"] = existed },
            existed
                ? $"Removed the limits of team '{prefix}'."
                : $"No team has the prefix '{prefix}'; see 'broker team list'.");

        async Task ValidateAsync(Preflight check)
        {
            await check.RequireClusterAsync(AclOperation.Alter);
            if ((await client.Teams.ListAsync(token)).All(each => each.Limits.Prefix != prefix))
                check.Warn("no team has this prefix");
        }
    }
}
