using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic alter</c></summary>
internal sealed class AlterTopicCommand : ResultCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<string[]> _configs = new("--config", "-c")
    {
        Description = "name=value; may be repeated",
    };

    private readonly Option<string[]> _deleted = new("--delete-config")
    {
        Description = "Reset this config to its default; may be repeated",
    };

    public AlterTopicCommand()
        : base("alter", "Set or reset individual topic configs")
    {
        Arguments.Add(_topic);
        Options.Add(_configs);
        Options.Add(_deleted);
        Options.AddAll(DryRun.Option(), LossConsent.AcceptOption());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        string[] deleted = parsed.GetValue(_deleted) ?? [];
        Dictionary<string, string?> changes = CommonOptions.Changes(parsed.GetValue(_configs), deleted);
        if (changes.Count == 0)
            throw new UsageException("no change given; use --config name=value or --delete-config name");

        Intent intent = new(
            $"{DryRun.Describe(changes)} in topic '{name}'",
            check => check.ConfigureAsync(ConfigResourceType.Topic, name, changes))
        {
            Change = new(ProposedChange.Configure, ProposedChange.Topic, name, changes),
            NameOfLoss = loss => ChangeReviews.IsSideEffect(loss, changes) ? name : null,
        };
        if (await StopsAtAsync(intent))
            return null;

        var configs = changes.Where(each => each.Value is not null).ToDictionary();
        await client.Admin.AlterTopicConfigsAsync(name, configs, [.. deleted.Distinct()], token);
        HasChangedRules = true;
        IReadOnlyDictionary<string, string?> now = await client.Admin.DescribeTopicConfigsAsync(name, token);
        string settings = string.Join(", ", now.Select(config => $"{config.Key}={config.Value}"));
        return new(
            new JsonObject { ["name"] = name, ["configs"] = now.ToJson() },
            $"altered topic '{name}'; configs  {(now.Count == 0 ? "(defaults)" : settings)}");
    }
}
