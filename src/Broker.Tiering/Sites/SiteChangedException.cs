using Broker.Server;

namespace Broker.Tiering.Sites;

/// <summary>Marks the end of a broker whose process should start a new one, which then finds its new role.</summary>
internal sealed class SiteChangedException : Exception
{
    public static RefusedByClusterException Refusal(string message) => new(message, new SiteChangedException());

    public static bool IsCauseOf(Exception failure) => failure.InnerException is SiteChangedException;
}
