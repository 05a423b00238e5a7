namespace Broker.Client.Hosting;

/// <summary>Runs around each handler call, in the call's scope. Its exceptions count as the handler's.</summary>
public interface IHandlerMiddleware
{
    /// <param name="context">The call.</param>
    /// <param name="next">Runs the later middleware and the handler. Returning without it skips the records.</param>
    /// <param name="token">The handler's token.</param>
    Task InvokeAsync(HandlerContext context, Func<Task> next, CancellationToken token);
}
