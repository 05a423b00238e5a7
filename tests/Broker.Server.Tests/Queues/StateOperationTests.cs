using System.Text.Json;
using Broker.Model;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Xunit;
using static Broker.Server.Queues.StateOperation;

namespace Broker.Server.Tests.Queues;

public sealed class StateOperationTests
{
    private static readonly PartitionId Partition = new(new(new("00000000-0000-0000-0000-000000000007")), 2);

    [Fact]
    public void Each_operation_has_the_JSON_of_earlier_releases_and_is_read_back()
    {
        (StateOperation, bool Replaces, string Target, string Flags)[] all =
        [
            (new Describe(), false, "null", ""),
            (new DescribeJobs([4, 5]), false, "null,'Offsets':[4,5]", ""),
            (new CountRecords(new(4, 6)), false, "null,'Range':{'First':4,'End':6}", ""),
            (new Start(), false, "null", ",'Starts':true"),
            (new Reset(0), true, "0", ""),
            (new Delete(), true, "null", ""),
            (new Purge(null), false, "null", ",'Purges':true"),
            (new Purge(9), false, "null", ",'Purges':true,'Before':9"),
            (new Trim(), false, "null", ",'Trims':true"),
            (new Fence(3), false, "null", ",'Fence':3"),
            (new Letters(new(LetterAction.List, [])), false, "null,'Letters':{'Action':1,'Ranges':[]}", ""),
            (new Letters(new(LetterAction.Release, [], Guid.AllBitsSet)), false,
                $"null,'Letters':{{'Action':7,'Ranges':[],'Holder':'{Guid.AllBitsSet}'}}", ""),
        ];
        foreach ((StateOperation operation, bool replaces, string target, string flags) in all)
        {
            string json = ($"{{'Group':'g','Replaces':{(replaces ? "true" : "false")},'Targets':"
                + $"[{{'Topic':'{Partition.Topic.Value}','Index':2,'Start':{target}}}]{flags}}}").Replace('\'', '"');
            Assert.Equal(json, Write([(Partition, operation)]));
            var steps = JsonSerializer.Deserialize(json, ShareStateJson.Default.ShareStateCall)!.Steps();
            Assert.IsType(operation.GetType(), Assert.Single(steps).Operation);
            Assert.Equal(json, Write(steps));
        }

        static string Write((PartitionId, StateOperation)[] steps) =>
            JsonSerializer.Serialize(ShareStateCall.Of("g", steps), ShareStateJson.Default.ShareStateCall);
    }

    [Fact]
    public void A_description_of_jobs_also_has_the_numbers_that_a_peek_of_release_1_4_reads()
    {
        ShareStateResult[] sent = [new(default) { Details = [new(0, Delivery: 1), new(0, Delivery: 0)] }];
        string json = JsonSerializer.Serialize(sent, ShareStateJson.Default.ShareStateResultArray);

        Assert.Contains("\"Jobs\":[-1,0]", json, StringComparison.Ordinal);
        ShareStateResult[] received = JsonSerializer.Deserialize(json, ShareStateJson.Default.ShareStateResultArray)!;
        Assert.Equal(sent[0].Details, received[0].Details);
    }
}
