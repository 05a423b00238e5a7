using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol.Security;

namespace Broker.Chaos.Clusters;

/// <summary>
/// TLS, SCRAM and ACLs for one run. Clients are not super users, and their sessions are short, so that ACL checks
/// and re-authentication happen during faults.
/// </summary>
internal sealed class ClusterAccess(NodeCluster cluster, string folder)
{
    private const string Admin = "admin";
    private const string User = "chaos";

    private readonly string _password = RandomNumberGenerator.GetHexString(32);

    /// <summary>AMQP cannot re-authenticate, and the checkers do not expect locks to end with a session.</summary>
    public KeyValuePair<string, string>[] AmqpSettings { get; } =
    [
        new("amqp.security.protocol", "SASL_SSL"),
        new("listener.name.amqp.sasl.enabled.mechanisms", "PLAIN"),
        new("listener.name.amqp.connections.max.reauth.ms", "0"),
    ];

    /// <summary>Secures and starts the brokers, then creates the clients' user and ACLs.</summary>
    public async Task StartAsync(CancellationToken token)
    {
        await Tool.RunAsync(cluster.Executable[0],
        [
            .. cluster.Executable.Skip(1), "tls", "create", folder,
            .. cluster.All.Select(
                node => $"--broker={node.Addresses.ClientAdvertised.Host},{node.Addresses.PeerAdvertised.Host}"),
        ]);
        foreach (Node node in cluster.All)
            Configure(node);
        await cluster.StartAsync(token);

        await using BrokerClient admin = await BrokerClient.ConnectAsync(OptionsOf(Admin), token);
        AclResourceType[] types = [AclResourceType.Topic, AclResourceType.Group, AclResourceType.TransactionalId];
        await admin.Acls.CreateAsync(
            [
                new($"User:{User}", AclOperation.All, AclResourceType.Cluster, AclBinding.ClusterName),
                .. types.Select(type => new AclBinding($"User:{User}", AclOperation.All, type, AclBinding.Wildcard)),
            ],
            token);
        await admin.Users.SetPasswordAsync(User, _password, token: token);
    }

    /// <summary>Lets the clients use all schema subjects and exchanges.</summary>
    public static Task AllowProgramAsync(BrokerClient client, CancellationToken token) => client.Acls.CreateAsync(
        [
            new($"User:{User}", AclOperation.All, AclResourceType.Topic, $"{AclBinding.SubjectPrefix}*"),
            new($"User:{User}", AclOperation.All, AclResourceType.Topic, $"{AclBinding.ExchangePrefix}*"),
        ],
        token);

    /// <summary>The clients' address and credentials, which are valid after <see cref="StartAsync"/>.</summary>
    public ClientOptions Connection => OptionsOf(User);

    public ProxyTls LoadTls() => new(
        [.. cluster.All.Select(node => Certificates.LoadIdentity(FileNamed($"broker-{node.Host}.pem"), null, null))],
        Certificates.LoadTrust(FileNamed("ca.crt"), null));

    public X509ChainPolicy LoadChainPolicy() => Certificates.LoadTrust(FileNamed("ca.crt"), null);

    /// <summary>Validates a broker's certificate for a client library that trusts only the system's CAs.</summary>
    public static bool IsIssuedBy(string authorityFile, X509Certificate? certificate, SslPolicyErrors errors)
    {
        using X509Chain chain = new() { ChainPolicy = Certificates.LoadTrust(authorityFile, null) };
        return (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None
            && certificate is X509Certificate2 presented && chain.Build(presented);
    }

    private ClientOptions OptionsOf(string user) => ClientOptions.For(cluster.Bootstrap) with
    {
        Tls = new() { CaFile = FileNamed("ca.crt") },
        Sasl = new() { Username = user, Password = _password },
    };

    private string FileNamed(string name) => Path.GetFullPath(Path.Combine(folder, name));

    private void Configure(Node node)
    {
        JsonNode settings = JsonNode.Parse(File.ReadAllText(node.ConfigurationFile))!;
        settings["listener.security.protocol.map"] = "client:SASL_SSL";
        settings["security.inter.broker.protocol"] = "SSL";
        settings["ssl.keystore.location"] = FileNamed($"broker-{node.Host}.pem");
        settings["ssl.truststore.location"] = FileNamed("ca.crt");
        settings["sasl.bootstrap.user"] = Admin;
        settings["sasl.bootstrap.password"] = _password;
        settings["connections.max.reauth.ms"] = 10_000;
        settings["authorizer.class.name"] = "StandardAuthorizer";
        settings["super.users"] = $"User:{Admin}";
        File.WriteAllText(node.ConfigurationFile, settings.ToString());
    }
}
