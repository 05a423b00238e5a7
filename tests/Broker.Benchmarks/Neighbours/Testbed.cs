using Broker.Client;
using Broker.Model.Acls;
using RabbitMQ.Client;

namespace Broker.Benchmarks.Neighbours;

/// <summary>A broker and the clients of one application, whose user has ACLs and is no super user.</summary>
internal sealed class Testbed(BrokerProcess broker, BrokerClient admin, BrokerClient client, KafkaSession session)
    : IAsyncDisposable
{
    public const string User = "app";
    public const string Exchange = "app-events";

    /// <summary>The topic that is fetched, and that all groups subscribe to and commit for.</summary>
    public const string Topic = "app-orders";

    private readonly List<KafkaSession> _idleSessions = [];

    public BrokerProcess Broker => broker;

    /// <summary>The super user's client, which prepares measurements and makes the admin changes.</summary>
    public BrokerClient Admin => admin;

    public BrokerClient Client => client;

    public KafkaSession Session => session;

    public IConnection Amqp { get; } = new ConnectionFactory
    {
        HostName = "127.0.0.1",
        Port = broker.AmqpPort,
        UserName = User,
        Password = BrokerProcess.Password,
        AutomaticRecoveryEnabled = false,
    }.CreateConnection();

    public static async Task<Testbed> CreateAsync(BrokerProcess broker)
    {
        await broker.WaitUntilReadyAsync();
        BrokerClient admin = await BrokerClient.ConnectAsync(broker.LoginOf(BrokerProcess.SuperUser));
        await admin.Users.SetPasswordAsync(User, BrokerProcess.Password);
        await admin.Acls.CreateAsync([.. Grants()]);
        await admin.Exchanges.DeclareAsync(new(Exchange, ExchangeType.Topic));
        KafkaSession session = await KafkaSession.OpenAsync(broker.LoginOf(User));
        await session.CreateTopicsAsync([Topic]);
        await session.FindCoordinatorsAsync(User);
        await session.ProduceAsync(Topic);
        return new(broker, admin, await BrokerClient.ConnectAsync(broker.LoginOf(User)), session);
    }

    public async Task OpenIdleSessionAsync()
    {
        KafkaSession opened = await KafkaSession.OpenAsync(broker.LoginOf(User));
        lock (_idleSessions)
            _idleSessions.Add(opened);
    }

    public async ValueTask DisposeAsync()
    {
        Amqp.Abort(TimeSpan.FromSeconds(1));
        foreach (KafkaSession each in _idleSessions.Append(session))
            await each.DisposeAsync();
        await client.DisposeAsync();
        await admin.DisposeAsync();
    }

    private static IEnumerable<AclBinding> Grants() =>
        from prefix in (string[])[User, "idle", AclBinding.ExchangePrefix + User]
        from type in (AclResourceType[])[AclResourceType.Topic, AclResourceType.Group, AclResourceType.TransactionalId]
        select new AclBinding($"User:{User}", AclOperation.All, type, prefix) { PatternType = AclPatternType.Prefixed };
}
