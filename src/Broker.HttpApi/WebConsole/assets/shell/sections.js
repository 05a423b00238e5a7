/** The main navigation: path segment, label, shortcut key after "g", and an icon as a 20×20 SVG path. */
export const SECTIONS = [
    { name: "", label: "Overview", key: "o", icon: "M2 10h4l2-6 4 12 2-6h4" },
    { name: "topics", label: "Topics", key: "t", icon: "M10 3l8 4-8 4-8-4zM2 12l8 4 8-4" },
    { name: "groups", label: "Groups", key: "g", icon: "M3 3h5v5H3zM12 3h5v5h-5zM3 12h5v5H3zM12 12h5v5h-5z" },
    { name: "queues", label: "Queues", key: "q", icon: "M3 5v10M7 5v10M11 10h7M15 7l3 3-3 3" },
    { name: "raft", label: "Raft", key: "r", icon: "M8 3h4v4H8zM2 13h4v4H2zM14 13h4v4h-4zM9 7l-4 6M11 7l4 6" },
];
