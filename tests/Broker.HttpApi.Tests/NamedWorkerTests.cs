namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class NamedWorkerTests(ApiCluster cluster)
{
    private const string Receive = "POST queues/sole/receive";

    [Fact]
    public async Task An_exclusive_worker_keeps_its_queue_across_requests_and_brokers()
    {
        const string Exclusive = "{'consumer':'a','exclusive':true,'waitMs':30000}";
        (ApiClient api, ApiClient other) = (cluster.Api, await cluster.ConnectAsync(2));
        await api.OkAsync("POST queues", "{'name':'sole','partitions':2}");
        await api.ProduceAsync("sole", "{'value':'1'}", "{'value':'2'}");
        (await api.SendAsync(Receive, "{'exclusive':true}")).Problem(400, "'consumer' needs");

        Assert.Single((await api.OkAsync(Receive, Exclusive))["records"]!.AsArray());

        (await other.SendAsync(Receive, "{'consumer':'b','waitMs':30000}")).Problem(409, "'sole' has an exclusive");
        Assert.Single((await other.OkAsync(Receive, Exclusive))["records"]!.AsArray());
    }
}
