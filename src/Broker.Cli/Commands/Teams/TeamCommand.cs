using System.CommandLine;

namespace Broker.Cli.Commands.Teams;

/// <summary><c>broker team</c></summary>
internal sealed class TeamCommand : Command
{
    public TeamCommand()
        : base("team", "Limit the partitions and stored bytes of a topic name prefix")
    {
        Subcommands.Add(new ListTeamsCommand());
        Subcommands.Add(new SetTeamCommand());
        Subcommands.Add(new RemoveTeamCommand());
    }

    public static Argument<string> Prefix() =>
        new("prefix") { Description = "The start of the team's topic and queue names, such as 'billing.'" };
}
