using System.ComponentModel;

namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>The single row that names the active relay. Applications' migrations refer to this type name.</summary>
/// <remarks>Public and virtual only for Entity Framework's proxies and compiled models.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public class OutboxLease : IFixedRow
{
    /// <summary>Always 1.</summary>
    public virtual int Id { get; set; }

    /// <summary>Identifies the database in the relays' transactional id.</summary>
    public virtual Guid OutboxId { get; set; }

    /// <summary>The instance that holds the lease, or null.</summary>
    public virtual Guid? Owner { get; set; }

    /// <summary>Increases with every renewal.</summary>
    public virtual long Version { get; set; }
}
