using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges.Policies;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker policy set</c> and <c>delete</c></summary>
internal sealed class ChangePolicyCommand : ClientCommand
{
    private readonly Argument<string> _name = new("policy") { Description = "The policy's name" };
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _operator = new("--operator") { Description = "An operator policy" };
    // The guides of release 1.4.0 accept this policy's loss with it.
    private readonly Option<bool> _yes = new("--yes") { Hidden = true };
    private readonly Option<int> _priority = new("--priority") { Description = "The highest matching one applies" };
    private readonly Option<string[]> _definition =
        DeclarationOptions.Table("--set", "A setting, such as dead-letter-exchange=parked");
    private readonly Option<string> _pattern =
        new("--pattern") { Description = "A regular expression that matches a part of a name", Required = true };
    private readonly Option<string> _applyTo =
        new("--apply-to") { Description = "What it applies to", DefaultValueFactory = _ => PolicyRules.All };
    private readonly bool _sets;

    public ChangePolicyCommand(bool sets)
        : base(
            sets ? "set" : "delete",
            sets ? "Create or replace a policy, for existing and later queues and exchanges" : "Delete a policy")
    {
        _sets = sets;
        _applyTo.AcceptOnlyFromAmong(PolicyRules.Targets);
        Arguments.Add(_name);
        if (sets)
            Options.AddAll(_pattern, _definition, _applyTo, _priority);
        Options.AddAll(_host, _operator, _yes, CommonOptions.Format(), DryRun.Option(), LossConsent.AcceptOption());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        PolicyName name =
            new(parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host), parsed.GetValue(_operator));
        ChangePoliciesRequest request = _sets ? new([DefinitionOf(name, parsed)], []) : new([], [name]);
        PolicyEffect effect =
            (await client.Exchanges.ChangePoliciesAsync(request with { ValidateOnly = true }, token))[0];
        string lossName = NamedLoss.NameOf("policies", name.VirtualHost, name.Name);
        LossConsent consent = LossConsent.Of(parsed).With(parsed.GetValue(_yes) ? [lossName] : []);
        bool applies = !parsed.IsDryRun() && (effect.Discards.Count == 0 || consent.Accepts(lossName));
        if (applies)
            await client.Exchanges.ChangePoliciesAsync(request, token);
        HasChangedRules = applies && (_sets || effect.Existed);
        parsed.Print(ResultOf(effect, applies));
        if (request.Set is [var policy])
            await WarnOfMissingExchangesAsync(client, policy, token);

        consent.Require(effect.Discards.Select(each => new NamedLoss(lossName, each)));
        ExitCode = _sets || effect.Existed ? 0 : 1;
        if (ExitCode != 0)
            await Console.Error.WriteLineAsync($"broker: {name} does not exist; see 'broker policy list'");
    }

    /// <summary>It is no error, because an application may declare the exchange later.</summary>
    private static async Task WarnOfMissingExchangesAsync(
        BrokerClient client, PolicyDefinition policy, CancellationToken token)
    {
        string[] named =
        [
            .. from setting in policy.Definition
               where setting.Key is "dead-letter-exchange" or "alternate-exchange" && $"{setting.Value}" != ""
               select $"{setting.Value}",
        ];
        if (named is [])
            return;
        TopologyDefinitions existing = await client.Exchanges.ListAsync(policy.VirtualHost, token);
        foreach (string missing in named.Except(existing.Exchanges.Select(each => each.Name)))
        {
            await Console.Error.WriteLineAsync(
                $"warning: exchange '{missing}' does not exist, or this user may not describe it. Messages for a "
                + "missing exchange can be discarded.");
        }
    }

    private PolicyDefinition DefinitionOf(PolicyName name, ParseResult parsed) => new(
        name.Name, parsed.GetRequiredValue(_pattern),
        parsed.GetTable(_definition) is { Count: > 0 } definition
            ? definition
            : throw new UsageException("give at least one setting, such as --set message-ttl=60000"),
        name.VirtualHost, parsed.GetRequiredValue(_applyTo), parsed.GetValue(_priority), name.IsOperator);

    private Result ResultOf(PolicyEffect effect, bool isApplied)
    {
        string verb = !_sets ? "delete" : effect.Existed ? "replace" : "create";
        JsonObject json = new()
        {
            ["changed"] = effect.Changed && isApplied,
            ["existed"] = effect.Existed,
            ["queues"] = effect.Queues,
            ["exchanges"] = effect.Exchanges,
            ["discards"] = effect.Discards.ToJson(),
        };
        return new(json,
        [
            .. effect.Discards.Select(loss => $"DISCARDS DATA: {loss}"),
            effect.Changed
                ? $"{(isApplied ? $"{verb}d" : $"would {verb}")} {effect.Policy}, which affects "
                    + $"{effect.Queues} queue(s) and {effect.Exchanges} exchange(s)"
                : _sets ? $"{effect.Policy} is unchanged" : null,
        ]);
    }
}
