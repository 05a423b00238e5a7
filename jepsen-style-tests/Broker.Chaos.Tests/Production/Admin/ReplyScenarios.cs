using Broker.Client;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Replies;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class ReplyScenarios
{
    private const string Temporary = "temp-queue.*";

    public static async Task RepliesAsync(AdminScenario run)
    {
        (_, ClientOptions owner) = await run.LogInAsync(Topic(Temporary, Create, Read), Group(Temporary, Read));
        ReplyQueueRequest queue = new(Guid.NewGuid());
        string name = (await run.RunAsAsync(owner, ReplyOperations.Open, queue)).Name;

        SendReplyRequest reply = new(name) { Payload = new byte[500_000] };
        Assert.True((await run.RunAsync(ReplyOperations.Send, reply, Topic(Temporary, Write))).Delivered);
        Assert.False((await run.RunAsync(ReplyOperations.Close, queue)).Changed);
        Assert.Single((await run.RunAsAsync(owner, QueueOperations.Peek, new(name))).Jobs);

        Assert.True((await run.RunAsAsync(owner, ReplyOperations.Close, queue)).Changed);
        await run.ExpectTopicAsync(name, null);
    }
}
