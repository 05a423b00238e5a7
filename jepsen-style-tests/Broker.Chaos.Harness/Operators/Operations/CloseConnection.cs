using Broker.Protocol;
using Broker.Protocol.Admin.Connections;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Closes the oldest client connection, which may be its own.</summary>
internal sealed class CloseConnection() : OperatorAction("close-connection", weight: 1)
{
    public override bool IsChange => false;

    public override string Draw(StepGenerator draw) => $"{Verb} oldest";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        OperatorCalls calls = context.Calls;
        ListConnectionsRequest oldest = new(Sort: "age", Descending: true, Limit: 1);
        if ((await calls.RunAsync(ConnectionOperations.List, oldest)).Items is not [var target])
            throw new RetryException("not even the connection of this request is listed");
        await calls.RunAsync(ConnectionOperations.Close, new(target.Id));
        ConnectionPage rest = await calls.RunAsync(ConnectionOperations.List, oldest);
        return new($"no connection {target.Id}", _ => rest.Items.All(each => each.Id != target.Id));
    }

    // Any connection can end between the two requests.
    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => code == ErrorCode.ResourceNotFound;
}
