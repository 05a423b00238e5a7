/**
 * The main navigation: path segment, label, shortcut key after "g", and an icon as a 20×20 SVG path. A section with
 * `needs` is listed only for a user who has one of those permissions on the cluster.
 */
export const SECTIONS = [
    { name: "", label: "Overview", key: "o", icon: "M2 10h4l2-6 4 12 2-6h4" },
    { name: "topics", label: "Topics", key: "t", icon: "M10 3l8 4-8 4-8-4zM2 12l8 4 8-4" },
    { name: "groups", label: "Groups", key: "g", icon: "M3 3h5v5H3zM12 3h5v5h-5zM3 12h5v5H3zM12 12h5v5h-5z" },
    { name: "queues", label: "Queues", key: "q", icon: "M3 5v10M7 5v10M11 10h7M15 7l3 3-3 3" },
    { name: "exchanges", label: "Exchanges", key: "e", icon: "M2 10h16M7 10l5-6h6M7 10l5 6h6" },
    { name: "trace", label: "Trace", key: "f", icon: "M13 8A5 5 0 1 1 3 8a5 5 0 0 1 10 0M12 12l5 5" },
    {
        name: "schemas", label: "Schemas", key: "s",
        icon: "M7 3C3 3 7 10 3 10c4 0 0 7 4 7M13 3c4 0 0 7 4 7-4 0 0 7-4 7",
    },
    {
        name: "brokers", label: "Brokers", key: "b", needs: ["Describe"],
        icon: "M3 3h14v6H3zM3 11h14v6H3zM5 6h2M5 14h2",
    },
    {
        name: "connections", label: "Connections", key: "c", needs: ["Describe"],
        icon: "M7 2v4M13 2v4M5 6h10v3a5 5 0 0 1-10 0zM10 14v4",
    },
    {
        name: "balancer", label: "Balancer", key: "m", needs: ["Describe"],
        icon: "M3 6h13M13 3l3 3-3 3M17 14H4M7 11l-3 3 3 3",
    },
    {
        name: "raft", label: "Raft", key: "r", needs: ["Describe"],
        icon: "M8 3h4v4H8zM2 13h4v4H2zM14 13h4v4h-4zM9 7l-4 6M11 7l4 6",
    },
    {
        name: "access", label: "Access", key: "a", needs: ["Describe", "DescribeConfigs"],
        icon: "M4 9h12v8H4zM7 9V6a3 3 0 0 1 6 0v3",
    },
    { name: "setup", label: "Setup", key: "u", needs: ["Describe"], icon: "M4 2h8l4 4v12H4zM7 10h6M7 14h6" },
];
