using System.CommandLine;

namespace Broker.Cli.Commands.Exchanges;

/// <summary><c>broker exchange</c>, <c>broker vhost</c> and <c>broker policy</c></summary>
internal static class ExchangeCommands
{
    public static Command Exchange() => new("exchange", "Manage the exchanges and bindings of AMQP 0-9-1 clients")
    {
        new ListExchangesCommand(),
        new DescribeExchangeCommand(),
        new CreateExchangeCommand(),
        new DeleteExchangeCommand(),
        new BindCommand(binds: true),
        new BindCommand(binds: false),
        new PublishCommand(),
    };

    public static Command VirtualHost() => new("vhost", "Manage the virtual hosts of AMQP 0-9-1 clients")
    {
        new ListVirtualHostsCommand(),
        new DescribeVirtualHostCommand(),
        new ChangeVirtualHostCommand(creates: true),
        new ChangeVirtualHostCommand(creates: false),
    };

    public static Command Policy() => new("policy", "Manage the policies of exchanges and declared queues")
    {
        new ListPoliciesCommand(),
        new ChangePolicyCommand(sets: true),
        new ChangePolicyCommand(sets: false),
        new ExplainPolicyCommand(),
    };
}
