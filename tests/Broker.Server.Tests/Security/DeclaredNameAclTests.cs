using Broker.Client;
using Broker.Model.Acls;
using Broker.Server.Security;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Security;

[Trait("Tier", "Default")]
public sealed class DeclaredNameAclTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Otherwise the broker would copy the queue's dead letters there without checking any user.</summary>
    [Fact]
    public async Task An_ACL_on_a_declared_queue_does_not_cover_the_topic_with_its_dlq_name()
    {
        TestClusterOptions options = new()
        {
            Brokers = 1,
            Settings = { ["authorizer.class.name"] = "StandardAuthorizer", ["super.users"] = "User:ANONYMOUS" },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Exchanges.DeclareQueueAsync(new("billing"), token: Token);
        Authorizer authorizer = cluster[1].Node.Services!.Authorizer;
        Assert.True(authorizer.HaveSameAcls("billing", "billing.dlq"));

        await root.Acls.CreateAsync(
            [new("User:app", AclOperation.All, AclResourceType.Topic, "amqp:queues/%2F/billing")], Token);

        Assert.False(authorizer.HaveSameAcls("billing", "billing.dlq"));
    }

    [Fact]
    public async Task A_new_queue_does_not_take_another_users_declared_queue_for_its_dead_letters()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient root = await cluster.ConnectAsync(Token);
        await root.Acls.CreateAsync(
            [new("User:app", AclOperation.All, AclResourceType.Topic, "amqp:queues/%2F/pay.dlq")], Token);
        await root.Exchanges.DeclareQueueAsync(new("pay.dlq"), token: Token);

        var refusal = await Assert.ThrowsAnyAsync<RequestException>(() => root.Queues.CreateAsync("pay", token: Token));

        Assert.Contains("'pay.dlq' is ", refusal.Message);
    }
}
