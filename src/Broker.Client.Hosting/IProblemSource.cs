namespace Broker.Client.Hosting;

/// <summary>A service of another package, such as the outbox, that the health check covers.</summary>
public interface IProblemSource
{
    /// <summary>Current failures. Any thread; must not block.</summary>
    IEnumerable<string> Problems();
}
