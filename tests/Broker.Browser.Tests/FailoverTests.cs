using System.Text.RegularExpressions;
using Xunit;

namespace Broker.Browser.Tests;

public sealed class FailoverTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_record_is_produced_found_and_still_there_under_a_new_leader()
    {
        await OpenAsync("/topics");
        await Button("Create topic").ClickAsync();
        await Field("Name").FillAsync("orders");
        await Field("Partitions").FillAsync("1");
        await ScreenshotAsync("create");
        await Button("Create").ClickAsync();
        await Expect(Main).ToContainTextAsync("No records");

        await ProduceAsync("orders", new { value = "hay" });
        await Button("Produce record").ClickAsync();
        await Field("Value").FillAsync("a needle");
        await ScreenshotAsync("produce");
        await Button("Produce").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["a needle", "hay"]);
        await Field("Filter").FillAsync("NEEDLE");
        await Button("Search").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["a needle"]);

        await Link("Replication").ClickAsync();
        await Link("orders-0").ClickAsync();
        await Expect(Figure("Leader")).ToContainTextAsync("Broker");
        char leader = (await Figure("Leader").InnerTextAsync())[^1];
        await Button($"Kill broker {leader}").ClickAsync();
        await Expect(Figure("Leader")).ToHaveTextAsync(new Regex($"Broker [^{leader}]"));
        await Expect(Rows.Filter(new() { HasText = "Unreachable" })).ToContainTextAsync([$"Broker {leader}"]);
        await Expect(Field("Elections").Locator("tbody tr"))
            .ToContainTextAsync([await Figure("Leader").InnerTextAsync(), $"Broker {leader}"]);
        await ScreenshotAsync("raft-group");

        await Link("Browse messages").ClickAsync();
        await Expect(Records).ToHaveTextAsync(["a needle", "hay"]);
        await Link("Overview").ClickAsync();
        await Expect(Field("Health")).ToContainTextAsync($"broker {leader}", new() { IgnoreCase = true });
        await Expect(Rows.Filter(new() { HasText = "Unreachable" })).ToContainTextAsync([$"Broker {leader}"]);
        await ScreenshotAsync("overview-degraded");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task The_console_works_and_the_load_loses_nothing_whichever_broker_fails()
    {
        await OpenAsync("/raft");
        await Expect(Field("Links").GetByText(" ms")).ToHaveCountAsync(6);
        await Field("Search partitions").FillAsync("dev-load");
        await Button("Start load").ClickAsync();
        await Expect(Figure("Read back")).Not.ToHaveTextAsync("0");
        foreach ((string fault, string repair) in ((string, string)[])[("Isolate", "Heal"), ("Kill", "Start")])
        {
            for (int id = 1; id <= 3; id++)
            {
                // Six partitions and the metadata group.
                await Button($"{fault} broker {id}").ClickAsync();
                await Expect(Page.Locator(".unreachable .node")).ToHaveTextAsync(Enumerable.Repeat($"{id}", 7));
                await Expect(Page.Locator(".replica.leader")).ToHaveCountAsync(7);
                await Expect(Figure("Read back")).Not.ToHaveTextAsync(await Figure("Read back").InnerTextAsync());
                await ScreenshotAsync("raft");
                await Button($"{repair} broker {id}").ClickAsync();
                await Expect(Rows.GetByText("In sync")).ToHaveCountAsync(7);
            }
        }

        await Button("Restart broker 1").ClickAsync();
        await Expect(Button("Restart broker 1")).ToBeEnabledAsync();
        await Link("Metadata").ClickAsync();
        await Expect(Figure("Status")).ToHaveTextAsync("In sync");
        await ScreenshotAsync("raft-metadata");
        await Link("Overview").ClickAsync();
        await Expect(Field("Produce latency, p99").Locator(".legend")).ToContainTextAsync(" ms");
        await ScreenshotAsync("overview");

        await Button("Stop load").ClickAsync();
        await Expect(Button("Verify again")).ToBeVisibleAsync();
        await Expect(Figure("Read back")).ToHaveTextAsync(await Figure("Acknowledged").InnerTextAsync());
        await Expect(Figure("Lost")).ToHaveTextAsync("0");

        await SendAsync(HttpMethod.Delete, "topics/dev-load");
        await Button("Verify again").ClickAsync();
        await Expect(Figure("Lost")).ToHaveTextAsync(await Figure("Acknowledged").InnerTextAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task The_console_shows_a_lost_quorum_and_revives_a_cluster_without_brokers()
    {
        await OpenAsync("/raft/metadata");
        await Button("Kill broker 1").ClickAsync();
        await Button("Kill broker 2").ClickAsync();
        await Expect(Rows.GetByText("Unreachable")).ToHaveCountAsync(2);
        await Expect(Figure("Leader")).ToHaveTextAsync("No leader");

        await Button("Kill broker 3").ClickAsync();
        await Expect(Main).ToContainTextAsync("Showing earlier data");
        await ScreenshotAsync("outage");
        await Page.ReloadAsync();
        await Button("Heal all").ClickAsync();
        await Expect(Figure("Status")).ToHaveTextAsync("In sync");
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("kill")]
    [InlineData("isolate")]
    public async Task A_live_tail_survives_the_broker_that_serves_it(string fault)
    {
        await CreateTopicAsync(fault);
        await OpenAsync($"/topics/{fault}");
        await Field("Start from").SelectOptionAsync("live");
        await Expect(Main).ToContainTextAsync("Waiting for records");
        await ProduceAsync(fault, new { value = "before" });
        await Expect(Records).ToHaveTextAsync(["before"]);

        await PostAsync($"dev/brokers/{(await SendAsync(HttpMethod.Get, "session"))["broker"]}/{fault}");
        await ProduceAsync(fault, new { value = "after" });
        await Expect(Records).ToHaveTextAsync(["after", "before"]);
    }
}
