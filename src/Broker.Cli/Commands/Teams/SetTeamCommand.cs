using System.CommandLine;
using System.Globalization;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Teams;

namespace Broker.Cli.Commands.Teams;

/// <summary><c>broker team set</c></summary>
internal sealed class SetTeamCommand : ClientCommand
{
    private readonly Argument<string> _prefix = TeamCommand.Prefix();
    private readonly Option<string?> _partitions =
        new("--max-partitions") { Description = "The partitions of all its topics, or 'none'" };
    private readonly Option<string?> _bytes =
        new("--max-bytes") { Description = "The size of all its topics before replication, such as 500GiB, or 'none'" };
    private readonly Option<string?> _replicas =
        new("--min-replication-factor") { Description = "For new topics and reassignments, or 'none'" };
    private readonly Option<bool?> _restore =
        new("--allow-restore") { Description = "Let the team restore its own topics; 'false' revokes that" };

    public SetTeamCommand()
        : base("set", "Create a team, or change the given limits and keep its others")
    {
        Arguments.Add(_prefix);
        foreach (Option option in (Option[])[_partitions, _bytes, _replicas, _restore, CommonOptions.Format()])
            Options.Add(option);
        Options.Add(DryRun.Option());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string prefix = parsed.GetRequiredValue(_prefix);
        (int? partitions, int? replicas) = (Count(_partitions, minimum: 0), Count(_replicas, minimum: 1));
        long? bytes = HasLimit(_bytes) ? parsed.GetBytes(_bytes, minimum: 0, maxGiB: 1 << 30) : null;

        TeamLimits? existing = (await client.Teams.ListAsync(token)).Select(each => each.Limits)
            .FirstOrDefault(each => each.Prefix == prefix);
        TeamLimits current = existing ?? new(prefix);
        TeamLimits limits = current with
        {
            MaxPartitions = IsGiven(_partitions) ? partitions : current.MaxPartitions,
            MaxBytes = IsGiven(_bytes) ? bytes : current.MaxBytes,
            MinReplicationFactor = IsGiven(_replicas) ? replicas : current.MinReplicationFactor,
            AllowRestore = parsed.GetValue(_restore) ?? current.AllowRestore,
        };
        if (await StopsAtAsync(
            $"{(existing is null ? "create" : "change the limits of")} team '{prefix}'",
            _ => client.Teams.ValidateAsync(limits, token)))
        {
            return;
        }

        TeamStatus team = await client.Teams.SetAsync(limits, token);
        parsed.PrintResult(ListTeamsCommand.JsonOf(team), ListTeamsCommand.TableOf([team]));
        ProposedChange created = new(ProposedChange.Create, ProposedChange.Team, prefix);
        if (existing is null)
            await ChangeReviews.WarnAsync(client, [created], Console.Error.WriteLine, token);

        bool IsGiven(Option<string?> option) => parsed.GetValue(option) is not null;

        bool HasLimit(Option<string?> option) => parsed.GetValue(option) is not (null or "none" or "-1");

        int? Count(Option<string?> option, int minimum)
        {
            string? text = parsed.GetValue(option);
            if (!HasLimit(option))
                return null;
            return int.TryParse(text, CultureInfo.InvariantCulture, out int count) && count >= minimum
                ? count
                : throw new UsageException(
                    $"{option.Name} {text}: use a whole number from {minimum} to {int.MaxValue}, or 'none'");
        }
    }
}
