using Broker.Client.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Orders;

internal sealed class OrdersDb(DbContextOptions<OrdersDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    /// <summary>Opens the SQLite database of the demo.</summary>
    public static OrdersDb InFolder(string folder) => new(
        new DbContextOptionsBuilder<OrdersDb>().UseSqlite($"Data Source={Path.Combine(folder, "orders.db")}").Options);

    protected override void OnModelCreating(ModelBuilder model)
    {
        // Names in lower case need no quotes in PostgreSQL.
        var orders = model.Entity<Order>().ToTable("orders");
        orders.Property(order => order.Id).HasColumnName("id");
        orders.Property(order => order.Cents).HasColumnName("cents");
        model.AddOutbox();
    }
}
