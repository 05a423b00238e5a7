using System.Text.Json.Nodes;

namespace Broker.HttpApi.Tests;

/// <summary>The dry runs and the explicit positions with which the console makes exactly a previewed change.</summary>
[Collection(nameof(SharedCluster))]
public sealed class DryRunTests(ApiCluster cluster)
{
    private ApiClient Api => cluster.Api;

    [Fact]
    public async Task A_dry_run_validates_a_topic_and_its_partitions_and_changes_nothing()
    {
        await Api.OkAsync("POST topics?dryRun=true", "{'name':'tried'}");
        (await Api.SendAsync("GET topics/tried")).Problem(404);
        await Api.CreateAsync("tried");
        (await Api.SendAsync("POST topics?dryRun=true", "{'name':'tried'}")).Problem(409);
        await Api.OkAsync("PATCH topics/tried?dryRun=true", "{'partitions':2}");
        Assert.Equal(1, (int)(await Api.OkAsync("GET topics/tried"))["partitionCount"]!);

        const string Unwritable = "{'name':'lone','replicationFactor':1,'configs':{'min.insync.replicas':2}}";
        foreach (string line in (string[])["POST topics", "POST topics?dryRun=true", "POST queues"])
            (await Api.SendAsync(line, Unwritable)).Problem(400, "it would refuse every write");
        (await Api.SendAsync("POST topics", "{'name':'lone','configs':{'min.insync.replicas':4}}"))
            .Problem(400, "it would refuse every write");
        (await Api.SendAsync("POST topics", Unwritable.Replace("lone", "tried"))).Problem(409);
    }

    [Fact]
    public async Task Listed_offsets_are_validated_before_anything_is_purged_or_reset()
    {
        const string Purge = "POST topics/listed/purge", Reset = "POST groups/listers/offsets/reset";
        const string First = "{'partition':0,'offset':1}";
        await Api.CreateAsync("listed", 2);
        await Api.ProduceAsync("listed", "{'partition':0,'value':'a'}", "{'partition':1,'value':'b'}");
        await cluster.Sdk.Groups.ResetAsync("listers", [new(new("listed", 0), null, new(0))], Token);

        Assert.Equal(["1", "1"], Column((await Api.OkAsync($"{Purge}?dryRun=true", "{}"))["ranges"], "before"));
        (await Api.SendAsync(Purge, "{'offsets':[]}")).Problem(400, "is empty");
        (await Api.SendAsync(Purge, "{'offsets':[{'partition':0}]}")).Problem(400);
        (await Api.SendAsync(Purge, $"{{'offsets':[{First},{First}]}}")).Problem(400, "twice");
        (await Api.SendAsync(Purge, $"{{'offsets':[{First}],'partition':1}}")).Problem(400, "ambiguous");
        (await Api.SendAsync(Purge, $"{{'offsets':[{First},{{'partition':1,'offset':2}}]}}")).Problem(400, "0 to 1");
        Assert.Equal(2, (await Api.ReadAllAsync("listed")).Count);

        (await Api.SendAsync(Reset, $"{{'topic':'listed','to':'latest','offsets':[{First}]}}")).Problem(400, "ambig");
        (await Api.SendAsync(Reset, "{'topic':'listed','offsets':[{'partition':2,'offset':0}]}")).Problem(404);
        Assert.Equal(["0"], Column((await Api.OkAsync("GET groups/listers/offsets"))["items"], "committed"));
    }

    [Fact]
    public async Task A_read_pages_back_from_the_starts_of_the_previous_one()
    {
        const string Read = "GET topics/backwards/records?from=-2";
        await Api.CreateAsync("backwards", 2);
        await Api.ProduceAsync("backwards", Enumerable.Range(0, 4).Select(i => $"{{'partition':{i / 3},'value':{i}}}"));

        JsonNode newest = await Api.OkAsync(Read);
        JsonNode older = await Api.OkAsync($"{Read}&before=0:1");

        Assert.Equal("""[{"partition":0,"offset":1}]""", newest["earlier"]!.ToJsonString());
        Assert.Equal(["0"], Column(older["records"], "value"));
        Assert.Equal(("[]", true), (older["earlier"]!.ToJsonString(), (bool)older["caughtUp"]!));
        Assert.Empty((await Api.OkAsync($"{Read}&partition=1&before=0:1"))["records"]!.AsArray());
        (await Api.SendAsync($"{Read}&before=0")).Problem(400, "PARTITION:OFFSET");
        (await Api.SendAsync($"{Read}&before=2:1")).Problem(404);
        (await Api.SendAsync($"{Read}&before=0:1&waitMs=1")).Problem(400, "cannot wait");
    }
}
