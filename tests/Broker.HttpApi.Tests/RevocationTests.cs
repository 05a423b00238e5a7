using System.Text.Json.Nodes;
using Broker.Model.Acls;

namespace Broker.HttpApi.Tests;

[Trait("Tier", "Default")]
public sealed class RevocationTests(SecureApiCluster cluster) : IClassFixture<SecureApiCluster>
{
    [Theory]
    [InlineData("deleted", "DELETE users/deleted", 401)]
    [InlineData("denied", "DELETE acls?principal=User:denied", 403)]
    public async Task Long_polls_end_without_a_later_record(string name, string revocation, int status)
    {
        const string Wait = "{'waitMs':60000}";
        ApiClient user = await CreateUserAndQueueAsync(name);
        Task<Reply> read = user.SendAsync($"GET topics/{name}/records?waitMs=60000");
        Task<Reply> receive = user.SendAsync($"POST queues/{name}/receive", Wait);
        await cluster.Admin.UntilAsync($"GET queues/{name}", reply => reply.Json["consumers"]!.AsArray().Count > 0);

        await cluster.Admin.OkAsync(revocation);
        await cluster.Admin.ProduceAsync(name, "{'value':'too late'}");

        (await read).Problem(status);
        (await receive).Problem(status);
        JsonNode next = await cluster.Admin.OkAsync($"POST queues/{name}/receive", Wait);
        Assert.Equal(["1"], Column(next["records"], "deliveryCount"));
    }

    [Fact]
    public async Task Deleting_ACLs_reports_the_dead_letters_that_needed_them()
    {
        ApiClient user = await CreateUserAndQueueAsync("owner");
        await user.CreateAsync("dead");
        await user.OkAsync("PATCH queues/owner", "{'configs':{'errors.deadletterqueue.topic.name':'dead'}}");

        JsonNode before = await cluster.Admin.OkAsync("GET acls/dependencies?principal=User:owner");
        JsonNode deleted = await cluster.Admin.OkAsync("DELETE acls?principal=User:owner");

        Assert.Equal(["false"], Column(before, "isDenied"));
        Assert.Equal(["owner"], Column(deleted["denied"], "group"));
        (await cluster.Admin.SendAsync("GET acls/dependencies?principal=owner")).Problem(400, "User:NAME");
    }

    private async Task<ApiClient> CreateUserAndQueueAsync(string name)
    {
        await cluster.Admin.OkAsync($"PUT users/{name}", "{'password':'secret'}");
        AclBinding topics = new($"User:{name}", AclOperation.All, AclResourceType.Topic, "*");
        await cluster.Sdk.Acls.CreateAsync([topics, topics with { ResourceType = AclResourceType.Group }], Token);
        await cluster.Admin.OkAsync("POST queues", $"{{'name':'{name}'}}");
        return cluster.Api.As(name, "secret");
    }
}
