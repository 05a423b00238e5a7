using System.CommandLine;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker vhost create</c> and <c>delete</c></summary>
internal sealed class ChangeVirtualHostCommand : ClientCommand
{
    private readonly Argument<string> _name = new("vhost") { Description = "The virtual host" };
    private readonly bool _creates;

    public ChangeVirtualHostCommand(bool creates)
        : base(
            creates ? "create" : "delete",
            creates ? "Create a virtual host" : "Delete a virtual host that has no declared queues, with its exchanges")
    {
        _creates = creates;
        Arguments.Add(_name);
        Options.AddAll(CommonOptions.Format(), DryRun.Option());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_name);
        Intent intent = _creates
            ? new($"create vhost '{name}'", _ => client.Exchanges.DeclareVirtualHostAsync(name, true, token))
            : new($"delete vhost '{name}'", check => ValidateDeletionAsync(check, client, name, token))
            {
                Change = new(ProposedChange.Delete, ProposedChange.VirtualHost, name),
            };
        if (await StopsAtAsync(intent))
            return;

        bool changed = await (_creates
            ? client.Exchanges.DeclareVirtualHostAsync(name, token: token)
            : client.Exchanges.DeleteVirtualHostAsync(name, token));
        if (_creates)
            parsed.Print(DeclarationOutput.OfCreation($"vhost '{name}'", changed));
        else
            ExitCode = DeclarationOutput.PrintDeletion(parsed, $"vhost '{name}'", changed);
        if (_creates && changed)
        {
            ProposedChange created = new(ProposedChange.Create, ProposedChange.VirtualHost, name);
            await ChangeReviews.WarnAsync(client, [created], Console.Error.WriteLine, token);
        }
    }

    private static async Task ValidateDeletionAsync(
        Preflight check, BrokerClient client, string name, CancellationToken token)
    {
        await check.RequireClusterAsync(AclOperation.Alter);
        var all = await client.Exchanges.ListAsync(name, token);
        Preflight.Require(
            all.VirtualHosts.Any(each => each.Name == name), ErrorCode.ResourceNotFound, "there is no such vhost");
        Preflight.Require(
            all.Queues.All(each => each.DelayedExchange is not null), ErrorCode.InvalidRequest,
            "the vhost has declared queues; delete them first");
    }
}
