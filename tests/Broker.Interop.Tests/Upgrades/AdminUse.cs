using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>
/// The life of a queue, and the cluster checks, through the old command line, the new one, and the HTTP API of the
/// broker that is upgraded first. The new command line uses its fallbacks while it reaches an old broker.
/// </summary>
internal sealed class AdminUse(string oldExecutable) : IFeatureUse
{
    public void Configure(JsonObject settings) => settings["http.api.enable"] = true;

    public Task CreateAsync(Round round) => Task.CompletedTask;

    public async Task RunAsync(Round round)
    {
        await Task.WhenAll(
            UseCommandsAsync(round, "old", oldExecutable),
            UseCommandsAsync(round, "new", Tree.Executable),
            UseHttpAsync(round));

        // Last, because the check of 1.0.0 fails if a topic is deleted while it runs.
        string[] canStop = ["cluster", "can-stop", "2", "--watch", "-b", round.Cluster.Bootstrap];
        await Task.WhenAll(new[] { oldExecutable, Tree.Executable }.Select(cli => ChildProcess.RunAsync(cli, canStop)));
    }

    private static async Task UseCommandsAsync(Round round, string queue, string executable)
    {
        await CommandAsync("queue", "create", queue, "-p", "1", "-r", "3");
        await FailOneJobAsync(round, queue);
        var refused = await Assert.ThrowsAsync<StockClientException>(() => CommandAsync("queue", "delete", queue));
        Assert.Contains("1 dead letter", refused.Message);
        await CommandAsync("queue", "redrive", queue);
        await WorkAsync(round, queue, accepts: true);
        await CommandAsync("queue", "delete", queue);

        Task CommandAsync(params string[] arguments) =>
            ChildProcess.RunAsync(executable, [.. arguments, "-b", round.Cluster.Bootstrap]);
    }

    private static async Task UseHttpAsync(Round round)
    {
        using var http = new HttpClient { BaseAddress = new($"http://{round.Cluster.Broker(1).Http}/api/v1/") };
        await SendAsync("POST", "queues", HttpStatusCode.Created, "{'name':'web','replicationFactor':3}");
        await FailOneJobAsync(round, "web");
        await SendAsync("DELETE", "queues/web", HttpStatusCode.Conflict);
        await SendAsync("POST", "queues/web/redrive", HttpStatusCode.OK, "{}");
        await WorkAsync(round, "web", accepts: true);
        await SendAsync("DELETE", "queues/web", HttpStatusCode.NoContent);
        await SendAsync("GET", "queues/web", HttpStatusCode.NotFound);

        // The other uses discard jobs and leave queues unattended on purpose, which health warns of.
        await round.UntilAsync("a report without problems over HTTP", async () =>
            JsonNode.Parse(await http.GetStringAsync("health", round.Token))!["problems"]!.AsArray()
                .All(problem => (string?)problem!["severity"] == "note"));

        async Task SendAsync(string method, string path, HttpStatusCode expected, string? body = null)
        {
            using var request = new HttpRequestMessage(new(method), path);
            if (body is not null)
                request.Content = new StringContent(body.Replace('\'', '"'), Encoding.UTF8, "application/json");
            using HttpResponseMessage response = await http.SendAsync(request, round.Token);
            string text = await response.Content.ReadAsStringAsync(round.Token);
            Assert.True(response.StatusCode == expected, $"{method} {path}: {response.StatusCode} {text}");
        }
    }

    private static async Task FailOneJobAsync(Round round, string queue)
    {
        await round.SendAsync(queue, round.Own("job"));
        await WorkAsync(round, queue, accepts: false);
        await round.UntilAsync($"the dead letter of {queue}", async () =>
            (await round.Client.Queues.ListOffsetsAsync(queue, round.Token))
                .All(each => each is { Backlog: 0, PendingDeadLetters: 0 }));
    }

    private static async Task WorkAsync(Round round, string queue, bool accepts)
    {
        await using var worker = round.Client.CreateQueueConsumer<string, string>(new() { GroupId = queue });
        worker.Subscribe(queue);
        var job = Assert.Single(await worker.ReceiveAsync(10, Round.Limit, round.Token));
        Assert.Equal(round.Own("job"), job.Value);
        AckResult result = await (accepts ? job.AcceptAsync(round.Token) : job.RejectAsync(round.Token));
        Assert.Equal(AckResult.Confirmed, result);
    }
}
