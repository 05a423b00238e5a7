using System.CommandLine;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange delete</c></summary>
internal sealed class DeleteExchangeCommand : ClientCommand
{
    private readonly Argument<string> _name = DeclarationOptions.Exchange();
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _force = new("--force") { Description = "Delete it with its bindings" };

    public DeleteExchangeCommand()
        : base("delete", "Delete an exchange that is not the source of a binding")
    {
        Arguments.Add(_name);
        Options.AddAll(_host, _force, CommonOptions.Format(), DryRun.Option(), LossConsent.AcceptOption());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        Intent intent = new($"delete {TopologyNames.OfExchange(host, name)}", ValidateAsync)
        {
            Change = new(ProposedChange.Delete, ProposedChange.Exchange, name) { Host = host },
            NameOfLoss = Intent.OfSideEffects(NamedLoss.NameOf("exchanges", host, name)),
        };
        if (await StopsAtAsync(intent))
            return;

        // Only the review knows the bindings and auto-delete exchanges that go with it.
        ChangeReview review = await ChangeReviews.ReviewAsync(client, intent.Change, token);
        bool existed = await client.Exchanges.DeleteAsync(name, host, parsed.GetValue(_force), token);
        ExitCode = DeclarationOutput.PrintDeletion(
            parsed, TopologyNames.OfExchange(host, name), existed, [.. review.Discards.Select(at => at.Description)]);

        async Task ValidateAsync(Preflight check)
        {
            await check.RequirePermissionAsync(AclOperation.Delete, ProposedChange.Exchange, name, host);
            var all = await client.Exchanges.ListAsync(host, token);
            Preflight.Require(
                all.Exchanges.Any(each => each.Name == name), ErrorCode.ResourceNotFound, "there is no such exchange");
            Preflight.Require(
                parsed.GetValue(_force) || all.Bindings.All(each => each.Source != name), ErrorCode.PolicyViolation,
                "the exchange has bindings; remove them, or force it (--force)");
        }
    }
}
