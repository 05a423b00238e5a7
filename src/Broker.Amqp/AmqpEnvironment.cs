using Broker.Amqp.Selectors;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Extensions;

namespace Broker.Amqp;

/// <summary>Adds AMQP 1.0 and 0-9-1 to an embedded broker.</summary>
public static class AmqpEnvironment
{
    /// <summary>Returns an environment whose broker serves AMQP at <c>amqp.bind</c>, if that is set.</summary>
    public static BrokerEnvironment WithAmqp(this BrokerEnvironment environment) =>
        environment.WithExtension(ExtensionId.Amqp, context => context.Options.Amqp.Bind is { } bind
            ? new AmqpExtension(context.Listen(new ListenerOptions(AmqpSettings.Listener, bind, bind)))
            : null) with
        {
            TypedProperties = MessageProperties.ReadStored,
            Refine = Messages.BasicTypes.Refine,
        };
}
