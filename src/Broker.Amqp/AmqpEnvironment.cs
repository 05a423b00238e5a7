using Broker.Server;

namespace Broker.Amqp;

/// <summary>Adds AMQP 1.0 to an embedded broker.</summary>
public static class AmqpEnvironment
{
    /// <summary>Returns an environment whose broker serves AMQP at <c>amqp.bind</c>, if that is set.</summary>
    public static BrokerEnvironment WithAmqp(this BrokerEnvironment environment) =>
        environment with { ServeAmqp = (host, stop) => new AmqpListener(host).RunAsync(stop) };
}
