using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>Each scenario has a virtual host of its name, with the queue q.</summary>
internal static class PolicyScenarios
{
    public static async Task PoliciesAsync(AdminScenario run)
    {
        string virtualHost = await CreateHostAsync(run);
        Dictionary<string, JsonElement> definition = new() { ["expires"] = JsonElement.Parse("900000") };
        PolicyDefinition policy = new("p", "^q", definition, virtualHost);
        await run.CliAsync($"policy set p --pattern ^q --set max-length=5 --vhost {virtualHost} --yes", OfOwner(run));
        Assert.Contains("policy p", await run.CliAsync($"policy explain q --vhost {virtualHost}", OfReader(run)));
        await run.CliAsync($"policy delete p --vhost {virtualHost}", OfOwner(run));
        await run.HttpAsync(
            "POST policies", new { name = "o", pattern = "", definition, virtualHost, isOperator = true },
            Cluster(Alter));
        await run.HttpAsync($"DELETE policies/o?virtualHost={virtualHost}&isOperator=true", null, Cluster(Alter));
        await run.RunAsync(ExchangeOperations.ChangePolicies, new([policy], []), OfOwner(run));

        // The owner of a virtual host sets no operator policy, and the owner of a part of it no policy at all.
        (PolicyDefinition, Grant[])[] refused =
            [(policy with { IsOperator = true }, OfOwner(run)), (policy, [Topic($"{run.Name}.q*", All)])];
        foreach ((PolicyDefinition each, Grant[] grants) in refused)
        {
            var denial = await Assert.ThrowsAnyAsync<RequestException>(
                () => run.SdkAsync(client => client.Exchanges.ChangePoliciesAsync(new([each], []), Token), grants));
            Assert.Equal(ErrorCode.ClusterAuthorizationFailed, denial.Code);
        }

        await run.Root.Exchanges.DeleteQueueAsync("q", virtualHost, token: Token);
    }

    public static async Task ManagementApiAsync(AdminScenario run)
    {
        string host = await CreateHostAsync(run);
        var delayed = new { type = "x-delayed-message", arguments = new JsonObject { ["x-delayed-type"] = "fanout" } };
        await run.HttpAsync($"PUT ../exchanges/{host}/x", delayed, Exchange($"{host}.x", Create));
        await run.HttpAsync(
            $"PUT ../policies/{host}/p", new { pattern = "^q", definition = new { expires = 900_000 } }, OfOwner(run));
        JsonNode queue = await run.HttpAsync($"GET ../queues/{host}/q", null, OfReader(run));
        Assert.Equal(("p", 0), ((string?)queue["policy"], (int?)queue["messages"]));

        (string Call, HttpStatusCode Status)[] refusals =
        [
            ($"GET ../queues/{host}/amq.delayed.x", HttpStatusCode.NotFound),
            ($"DELETE ../queues/{host}/q", HttpStatusCode.Unauthorized),
            ($"DELETE ../queues/{host}/q/contents", HttpStatusCode.Unauthorized),
            ($"DELETE ../vhosts/{host}", HttpStatusCode.Unauthorized),
        ];
        foreach ((string call, HttpStatusCode status) in refusals)
        {
            Task request = run.HttpAsync(call, null, OfReader(run));
            Assert.Equal(status, (await Assert.ThrowsAsync<HttpRequestException>(() => request)).StatusCode);
        }

        await run.HttpAsync($"DELETE ../exchanges/{host}/x", null, Exchange($"{host}.x", Delete));
        Assert.Equal("q", Assert.Single((await run.Root.Exchanges.ListAsync(host, Token)).Queues).Name);
        await run.Root.Exchanges.DeleteQueueAsync("q", host, token: Token);
    }

    private static Grant[] OfOwner(AdminScenario run) =>
        [Topic($"{run.Name}.*", Read, Write, Delete, AlterConfigs), Exchange($"{run.Name}.*", Read, Write, Delete)];

    private static Grant OfReader(AdminScenario run) => Topic($"{run.Name}.q", Describe);

    private static async Task<string> CreateHostAsync(AdminScenario run)
    {
        await run.Root.Exchanges.DeclareVirtualHostAsync(run.Name, token: Token);
        await run.Root.Exchanges.DeclareQueueAsync(new("q", run.Name), token: Token);
        return run.Name;
    }
}
