using System.CommandLine;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster voters</c></summary>
internal sealed class VotersCommand : Command
{
    public VotersCommand()
        : base("voters", "List and change the metadata quorum's voters")
    {
        Subcommands.Add(new ListVotersCommand());
        Subcommands.Add(new ChangeVoterCommand(
            "add",
            "Add a running broker as a voter once it has caught up",
            (quorum, broker, token) => quorum.AddVoterAsync(broker, token)));
        Subcommands.Add(new ChangeVoterCommand(
            "remove",
            "Remove a voter, whether or not it is running",
            (quorum, broker, token) => quorum.RemoveVoterAsync(broker, token)));
        Subcommands.Add(new ReplaceVoterCommand());
    }

    public static Argument<int> Broker(string name, string description) => new(name) { Description = description };
}
