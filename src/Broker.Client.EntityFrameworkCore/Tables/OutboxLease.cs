namespace Broker.Client.EntityFrameworkCore.Tables;

/// <summary>The single row that names the active relay. Applications' migrations refer to this type name.</summary>
internal sealed class OutboxLease
{
    public int Id { get; set; }

    /// <summary>Identifies the database in the relays' transactional id.</summary>
    public Guid OutboxId { get; set; }

    public Guid? Owner { get; set; }

    /// <summary>Increases with every renewal.</summary>
    public long Version { get; set; }
}
