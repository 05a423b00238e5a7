using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Replication;
using Broker.Server.Routing;
using Broker.Server.Security;

namespace Broker.HttpApi.Records;

/// <summary>Ends a waiting read or receive when its caller's credentials expire, or its access is revoked.</summary>
/// <param name="group">Null for a read.</param>
internal sealed class LongPoll(ApiCall call, string topic, string? group = null)
{
    /// <summary>Nothing signals that a token has expired.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>Unlocks the records that the caller does not get.</summary>
    public Func<IReadOnlyList<IncomingRecord>, Task>? Return { get; init; }

    public async Task<FetchResult> RunAsync(Func<CancellationToken, Task<FetchResult>> fetch)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        Task<FetchResult> fetching = fetch(stop.Token);
        try
        {
            // The credentials are checked last after the records were read. The routing layer does that for the ACLs.
            for (bool isDone = false; !isDone;)
            {
                isDone = fetching.IsCompleted || await WaitAsync(fetching);
                await HttpAuthentication.AuthenticateAsync(call.Http, call.Node);
            }
        }
        catch
        {
            stop.Cancel();
            if (await fetching is { Records: [_, ..] records } && Return is not null)
                await Return(records);
            throw;
        }

        return await fetching;
    }

    private async Task<bool> WaitAsync(Task fetching)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using IDisposable? watch = call.Services.Authorizer.Watch(call.Context, () => changed.TrySetResult());
        if (group is not null)
            call.Require(AclOperation.Read, Resource.Group(group));
        call.Require(AclOperation.Read, Resource.Topic(topic));
        await Task.WhenAny(fetching, changed.Task)
            .WithinAsync(CheckInterval, TimeProvider.System, CancellationToken.None);
        return fetching.IsCompleted;
    }
}
