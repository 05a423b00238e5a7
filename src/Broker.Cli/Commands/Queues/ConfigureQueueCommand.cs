using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue configure GROUP</c></summary>
internal sealed class ConfigureQueueCommand : ResultCommand
{
    // The configs are changed by then, so a broker that hangs must not hold up the command.
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);

    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly PolicyOptions _policies = new();
    private readonly Option<string[]> _configs = new("--config", "-c") { Description = "name=value; may be repeated" };
    private readonly Option<string[]> _deleted = new("--delete-config")
    {
        Description = "Reset this config to its default; may be repeated",
    };

    public ConfigureQueueCommand()
        : base("configure", "Change and show a queue's policies and group configs; the group need not exist yet")
    {
        Aliases.Add("alter");
        Arguments.Add(_group);
        Options.AddAll(_host, _configs, _deleted, DryRun.Option(), LossConsent.AcceptOption());
        Options.AddAll(_policies.All);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var changes = CommonOptions.Changes(parsed.GetValue(_configs), parsed.GetValue(_deleted));
        var all = _policies.AddTo(changes, parsed);
        string group = await QueueArgument.FindReplicatedAsync(
            client, new(parsed.GetRequiredValue(_group), parsed.GetValue(_host)), token);
        Intent intent = new(
            $"{DryRun.Describe(all)} in queue '{group}'", check => check.ConfigureQueueAsync(group, all))
        {
            Change = all.Count == 0 ? null : new(ProposedChange.Configure, ProposedChange.Queue, group, all),
            NameOfLoss = loss => ChangeReviews.IsSideEffect(loss, all) ? group : null,
        };
        if (await StopsAtAsync(intent))
            return null;

        if (all.Count > 0)
            await client.Queues.ConfigureAsync(group, all, token);
        HasChangedRules = all.Count > 0;
        var configs = await client.Queues.DescribeConfigsAsync(group, token);

        // The policies also need Describe, which configuring does not.
        QueuePolicies? policies = (await client.Queues.DescribeUsageAsync(group, token)
            .OrNullAsync(ErrorCode.GroupAuthorizationFailed))?.Policies;

        // A user who may not describe the group sees no policies, and would not find it in the list either.
        if (policies is not null && await IsMissingAsync(client, group, token))
        {
            await Console.Error.WriteLineAsync(
                $"broker: no queue or share group is named '{group}' yet. Its configs apply once it is created.");
        }

        JsonNode? values = configs.ToDictionary(config => config.Name, config => config.Value).ToJson();
        JsonObject json = new()
        {
            ["id"] = group,
            ["configs"] = values,
            ["policies"] = JsonValue.Create(policies, JsonTypes.Default.QueuePolicies),
        };
        return new(
            json,
            new TextTable(
                ["CONFIG", "VALUE", "SOURCE"],
                configs.Select(each => new[] { each.Name, each.Value ?? "", each.IsDefault ? "default" : "set" })),
            new Block(() => PolicyOptions.Print(policies)));
    }

    /// <summary>False if in doubt.</summary>
    private static async Task<bool> IsMissingAsync(BrokerClient client, string group, CancellationToken token)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(ListTimeout);
        try
        {
            GroupSurvey found = await client.Queues.ListAsync(timeout.Token);
            return found.Silent.Count == 0 && found.Groups.All(each => each.Id != group);
        }
        catch (Exception e) when (e is RequestException or UnreachableException or OperationCanceledException
            && !token.IsCancellationRequested)
        {
            return false;
        }
    }
}
