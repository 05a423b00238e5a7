using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker queue declare</c></summary>
internal sealed class DeclareQueueCommand : ResultCommand
{
    private readonly Argument<string> _name = new("name") { Description = "Its name in the virtual host" };
    private readonly Option<string> _host = DeclarationOptions.VirtualHost();
    private readonly Option<bool> _durable = DeclarationOptions.Durable();
    private readonly Option<bool> _autoDelete = new("--auto-delete") { Description = "End with its last consumer" };
    private readonly Option<string[]> _arguments =
        DeclarationOptions.Table("--arg", "An argument, such as x-message-ttl=60000");
    private readonly Option<string[]> _policy =
        DeclarationOptions.Table("--policy", "An x- argument that a client's declaration need not repeat");

    public DeclareQueueCommand()
        : base("declare", "Create a queue as an AMQP 0-9-1 client would, with RabbitMQ's arguments and defaults")
    {
        Arguments.Add(_name);
        Options.AddAll(_host, _durable, _autoDelete, _arguments, _policy, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, string host) = (parsed.GetRequiredValue(_name), parsed.GetRequiredValue(_host));
        QueueDefinition queue = new(
            name, host, parsed.GetValue(_durable), parsed.GetValue(_autoDelete), parsed.GetTable(_arguments),
            parsed.GetTable(_policy));
        if (ArgumentTable.CheckPolicy(queue.Policy!.Keys) is { } mistake)
            throw new UsageException(mistake);
        Intent intent = new(
            $"create {TopologyNames.OfQueue(host, name)}, unless it exists",
            _ => client.Exchanges.DeclareQueueAsync(queue, validateOnly: true, token))
        {
            Change = new(ProposedChange.Create, ProposedChange.DeclaredQueue, name) { QueueDefinition = queue },
        };
        if (await StopsAtAsync(intent))
            return null;

        bool isNew = await client.Exchanges.DeclareQueueAsync(queue, token: token);
        return DeclarationOutput.OfCreation(TopologyNames.OfQueue(host, name), isNew);
    }
}
