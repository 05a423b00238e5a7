using Broker.Client.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>Adds tables to the application's model in <c>OnModelCreating</c>. Its migrations create them.</summary>
public static class BrokerTables
{
    /// <summary>Adds <c>broker_outbox</c> and <c>broker_outbox_lease</c>, by default in the model's schema.</summary>
    public static ModelBuilder AddOutbox(this ModelBuilder model, string? schema = null)
    {
        model.Entity<OutboxRecord>().ToTable("broker_outbox", schema)
            .Property(record => record.Topic).HasMaxLength(Outbox.MaxTopicLength);
        model.Entity<OutboxLease>().ToTable("broker_outbox_lease", schema)
            .Property(lease => lease.Id).ValueGeneratedNever();
        return model;
    }

    /// <summary>Adds <c>broker_inbox</c>, by default in the model's schema.</summary>
    public static ModelBuilder AddInbox(this ModelBuilder model, string? schema = null)
    {
        var inbox = model.Entity<InboxEntry>().ToTable("broker_inbox", schema);
        inbox.Property(entry => entry.Id).ValueGeneratedNever();
        inbox.HasIndex(entry => entry.AppliedAt);
        return model;
    }
}
